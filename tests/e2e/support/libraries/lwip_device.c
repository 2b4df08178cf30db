// lwip_device PORT USER PASSWORD COUNT: a device at 192.0.2.2 with lwIP's own TCP stack and MQTT
// client. Its standard input is a TUN interface. It subscribes to plant/# at 192.0.2.1, and prints
// the number of messages when it has COUNT of them or loses the connection.
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include <lwip/apps/mqtt.h>
#include <lwip/init.h>
#include <lwip/ip.h>
#include <lwip/timeouts.h>

enum { kMtu = 1500 };
static int received;
static int is_closed;

u32_t sys_now(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static err_t send_packet(struct netif* link, struct pbuf* packet, const ip4_addr_t* to) {
  char bytes[kMtu];
  return write(0, bytes, pbuf_copy_partial(packet, bytes, kMtu, 0)) < 0 ? ERR_IF : ERR_OK;
}

static void receive_packet(struct netif* link) {
  struct pbuf* packet = pbuf_alloc(PBUF_RAW, kMtu, PBUF_RAM);
  pbuf_realloc(packet, read(0, packet->payload, kMtu));
  link->input(packet, link);
}

static err_t set_up(struct netif* link) {
  link->output = send_packet;
  link->mtu = kMtu;
  return ERR_OK;
}

static void on_data(void* unused, const u8_t* bytes, u16_t size, u8_t flags) {
  if (flags & MQTT_DATA_FLAG_LAST) ++received;
}

static void on_status(mqtt_client_t* client, void* unused, mqtt_connection_status_t status) {
  is_closed = status != MQTT_CONNECT_ACCEPTED;
  if (is_closed) return;
  mqtt_set_inpub_callback(client, NULL, on_data, NULL);
  mqtt_subscribe(client, "plant/#", 0, NULL, NULL);
}

int main(int count, char** arguments) {
  const ip_addr_t broker = IPADDR4_INIT_BYTES(192, 0, 2, 1);
  const ip_addr_t device = IPADDR4_INIT_BYTES(192, 0, 2, 2);
  const ip_addr_t mask = IPADDR4_INIT_BYTES(255, 255, 255, 0);
  const struct mqtt_connect_client_info_t login = {
      .client_id = "lwip", .client_user = arguments[2], .client_pass = arguments[3]};
  static struct netif link;
  srand(getpid());  // Each run needs another source port.
  lwip_init();
  netif_add(&link, &device, &mask, &broker, NULL, set_up, ip_input);
  netif_set_link_up(&link);
  netif_set_up(&link);
  mqtt_client_connect(mqtt_client_new(), &broker, atoi(arguments[1]), on_status, NULL, &login);
  while (!is_closed && received < atoi(arguments[4])) {
    if (poll(&(struct pollfd){.fd = 0, .events = POLLIN}, 1, 10) > 0) receive_packet(&link);
    sys_check_timeouts();
  }
  printf("%d\n", received);
}
