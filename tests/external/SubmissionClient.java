import java.net.Authenticator;
import java.net.PasswordAuthentication;
import org.apache.spark.deploy.rest.*;
import scala.collection.immutable.Map;

/**
 * Runs Spark's RestSubmissionClient. Arguments: master URL, token, a Python program. Prints each
 * response.
 */
public class SubmissionClient {
  private static void print(SubmitRestProtocolResponse response) {
    System.out.println(response.toJson().replace('\n', ' '));
  }

  private static Map<String, String> map(String... pairs) {
    Map<String, String> result = scala.collection.immutable.Map$.MODULE$.empty();
    for (int i = 0; i < pairs.length; i += 2) {
      result = (Map<String, String>) result.updated(pairs[i], pairs[i + 1]);
    }
    return result;
  }

  public static void main(String[] args) throws Exception {
    // The client sends no credentials of its own, but the JVM answers the server's challenge.
    Authenticator.setDefault(
        new Authenticator() {
          @Override
          protected PasswordAuthentication getPasswordAuthentication() {
            return new PasswordAuthentication("", args[1].toCharArray());
          }
        });
    RestSubmissionClient client = new RestSubmissionClient(args[0]);
    Map<String, String> settings =
        map(
            "spark.app.name",
            "from Spark",
            "spark.driver.memory",
            "512m",
            "spark.executor.memory",
            "256m",
            "spark.cores.max",
            "1");
    SubmitRestProtocolResponse created =
        client.createSubmission(
            client.constructSubmitRequest(
                args[2],
                "org.apache.spark.deploy.PythonRunner",
                new String[] {args[2], "", "one two"},
                settings,
                map("COLOR", "red")));
    print(created);
    String id = ((CreateSubmissionResponse) created).submissionId();
    SubmissionStatusResponse status;
    do {
      Thread.sleep(100);
      status = (SubmissionStatusResponse) client.requestSubmissionStatus(id, true);
    } while (status.driverState().equals("SUBMITTED") || status.driverState().equals("RUNNING"));
    print(status);
    print(client.killSubmission(id));
    print(client.killAllSubmissions());
    print(client.clear());
    print(client.readyz());
    CreateSubmissionRequest jar =
        client.constructSubmitRequest("a.jar", "Main", new String[0], settings, map());
    System.out.println(
        client.createSubmission(jar).message().replace('\n', ' ')); // the body of the refusal
    System.exit(0);
  }
}
