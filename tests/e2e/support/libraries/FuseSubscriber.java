// FuseSubscriber PORT USER PASSWORD: resumes the session "library" with FuseSource's client, and
// prints each payload on a line.
import org.fusesource.mqtt.client.BlockingConnection;
import org.fusesource.mqtt.client.MQTT;
import org.fusesource.mqtt.client.Message;

public class FuseSubscriber {
  public static void main(String[] arguments) throws Exception {
    MQTT options = new MQTT();
    options.setHost("127.0.0.1", Integer.parseInt(arguments[0]));
    options.setUserName(arguments[1]);
    options.setPassword(arguments[2]);
    options.setClientId("library");
    options.setCleanSession(false);
    BlockingConnection connection = options.blockingConnection();
    connection.connect();
    while (true) {
      Message message = connection.receive();
      System.out.println(new String(message.getPayload()));
      message.ack();
    }
  }
}
