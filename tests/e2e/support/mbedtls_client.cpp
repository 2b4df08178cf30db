// A device with mbedTLS: mbedtls_client ADDRESS PORT CA_FILE NAME. Exits with 0 if the handshake
// succeeds and the certificate is valid for NAME. Otherwise prints the reason.
#include <array>
#include <cstdio>

#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>

int main(int argc, char** argv) {
  mbedtls_entropy_context entropy;
  mbedtls_ctr_drbg_context random;
  mbedtls_x509_crt trusted;
  mbedtls_ssl_config config;
  mbedtls_ssl_context tls;
  mbedtls_net_context socket;
  mbedtls_entropy_init(&entropy);
  mbedtls_ctr_drbg_init(&random);
  mbedtls_x509_crt_init(&trusted);
  mbedtls_ssl_config_init(&config);
  mbedtls_ssl_init(&tls);
  mbedtls_net_init(&socket);
  if (argc != 5 ||
      mbedtls_ctr_drbg_seed(&random, mbedtls_entropy_func, &entropy, nullptr, 0) != 0 ||
      mbedtls_x509_crt_parse_file(&trusted, argv[3]) != 0 ||
      mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                  MBEDTLS_SSL_PRESET_DEFAULT) != 0)
    return 2;
  mbedtls_ssl_conf_authmode(&config, MBEDTLS_SSL_VERIFY_REQUIRED);
  mbedtls_ssl_conf_ca_chain(&config, &trusted, nullptr);
  mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &random);
  if (mbedtls_ssl_setup(&tls, &config) != 0 || mbedtls_ssl_set_hostname(&tls, argv[4]) != 0 ||
      mbedtls_net_connect(&socket, argv[1], argv[2], MBEDTLS_NET_PROTO_TCP) != 0)
    return 2;
  mbedtls_ssl_set_bio(&tls, &socket, mbedtls_net_send, mbedtls_net_recv, nullptr);
  const int error = mbedtls_ssl_handshake(&tls);
  if (error == 0) return 0;
  std::array<char, 1'024> reason{};
  mbedtls_x509_crt_verify_info(reason.data(), reason.size(), "",
                               mbedtls_ssl_get_verify_result(&tls));
  std::printf("error -0x%x: %s", static_cast<unsigned>(-error), reason.data());
  return 1;
}
