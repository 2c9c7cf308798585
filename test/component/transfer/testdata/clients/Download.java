import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;

/** Copies a response to stdout. Arguments: URL, host, value of the Connection header. */
public final class Download {
  public static void main(String[] args) throws IOException {
    System.setProperty("sun.net.http.allowRestrictedHeaders", "true");
    URLConnection connection = URI.create(args[0]).toURL().openConnection();
    connection.setRequestProperty("Host", args[1]);
    connection.setRequestProperty("Connection", args[2]);
    try (InputStream body = connection.getInputStream()) {
      body.transferTo(System.out);
    }
    System.out.flush();
  }
}
