// Paho's client for C publishes to a topic that it has subscribed to, and prints what it receives.
// Arguments: URL of the broker, topic, and optionally a topic to which it may not publish, for its
// first message.
#include <MQTTClient.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

namespace {

constexpr unsigned long kTimeoutMs = 20'000;

void check(int result, const char* what) {
  if (result == MQTTCLIENT_SUCCESS || result == MQTTCLIENT_TOPICNAME_TRUNCATED) return;
  std::fprintf(stderr, "%s: %s\n", what, MQTTClient_strerror(result));
  std::exit(1);
}

void publish(MQTTClient client, const std::string& topic, const char* payload, int qos,
             bool retained) {
  MQTTClient_deliveryToken token = 0;
  check(MQTTClient_publish(client, topic.c_str(), static_cast<int>(std::strlen(payload)), payload,
                           qos, retained ? 1 : 0, &token),
        "publish");
  if (qos > 0) check(MQTTClient_waitForCompletion(client, token, kTimeoutMs), "acknowledgement");
}

void take(MQTTClient client) {
  char* topic = nullptr;
  int size = 0;
  MQTTClient_message* message = nullptr;
  check(MQTTClient_receive(client, &topic, &size, &message, kTimeoutMs), "receive");
  if (message == nullptr) check(MQTTCLIENT_FAILURE, "a message that has not come");
  std::printf("%.*s q%d r%d\n", message->payloadlen, static_cast<const char*>(message->payload),
              message->qos, message->retained);
  MQTTClient_freeMessage(&message);
  MQTTClient_free(topic);
}

}  // namespace

int main(int count, char** words) {
  if (count < 3) return 2;
  const std::string topic = words[2];
  MQTTClient client = nullptr;
  check(MQTTClient_create(&client, words[1], ("c-" + topic).c_str(), MQTTCLIENT_PERSISTENCE_NONE,
                          nullptr),
        "create");
  MQTTClient_connectOptions options = MQTTClient_connectOptions_initializer;
  check(MQTTClient_connect(client, &options), "connect");
  if (count > 3) publish(client, words[3], "forbidden", 1, false);
  check(MQTTClient_subscribe(client, topic.c_str(), 2), "subscribe");
  for (int i = 0; i < 10; ++i) {
    publish(client, topic, std::to_string(i).c_str(), count > 3 ? 1 : i % 3, false);
    take(client);
  }
  publish(client, topic, "kept", 1, true);
  take(client);
  check(MQTTClient_subscribe(client, topic.c_str(), 1), "subscribe again");
  take(client);
  check(MQTTClient_disconnect(client, 1'000), "disconnect");
  MQTTClient_destroy(&client);
}
