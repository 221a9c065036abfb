package bank;

import bank.Messages.*;
import com.google.gson.Gson;
import java.nio.file.*;
import java.sql.*;
import java.util.*;
import java.util.concurrent.*;
import org.openapitools.client.ApiException;
import org.openapitools.client.model.FeedEntry;

/** A bank that pays, decides on instant payments, and books the money that arrives. */
public record Bank(Gateway gateway) {
  private static final String USAGE = """
      Usage: bank.jar BIC COMMAND
        pay EUROS BIC IBAN NAME    send an instant payment, and print its outcome
        serve                      decide requests and book deliveries
        credits                    list what was booked
        return UETR REASON         return a booked payment
        resend|withdraw UETR       get the outcome of a payment or return that was interrupted
        statement|report CURRENCY  print the last closed business day, or the open one
      Environment: GATEWAY (URL), TLS (folder with tls.crt, tls.key and ca.crt), BOOKS (folder for its files)""";
  private static final Map<String, Integer> ARGUMENT_COUNTS =
      Map.of("pay", 4, "serve", 0, "credits", 0, "return", 2, "resend", 1, "withdraw", 1, "statement", 1, "report", 1);
  private static final String BOOKS = System.getenv().getOrDefault("BOOKS", ".");
  private static final String CLOSED_ACCOUNT = "SE3550000000054910000003";
  private static final Gson JSON = new Gson();

  /** Returns ACCP or a reason code. A real bank looks up the account and screens the payment here. */
  String checkPayment(Incoming payment) {
    return payment.iban().equals(CLOSED_ACCOUNT) ? "AC04" : "ACCP";
  }

  /** Where the entry has settled. A cursor does not identify it: two readers can get different ones for it. */
  static String placeOf(FeedEntry entry) {
    return Objects.requireNonNullElse(entry.getShard(), "hub") + "-" + entry.getHeight() + "-" + entry.getPosition();
  }

  /** Leaves an entry that cannot be read to a person, in a file, so that its sender stops no other's payments. */
  List<Incoming> readOrSetAside(FeedEntry entry) throws Exception {
    try {
      return Messages.readPayments(entry);
    } catch (Exception error) {
      Files.writeString(Path.of(BOOKS, "unread-" + placeOf(entry) + ".xml"), entry.getXml());
      System.err.println("set aside " + entry.getName() + " from " + entry.getFrom() + ", block " + entry.getHeight() + ": " + error);
      return List.of();
    }
  }

  /** Answers requests for ever. It needs no stored cursor: 0 yields all open requests. */
  Void decideRequests() throws Exception {
    // An answer takes a block, and other deadlines are running. A pool for each sender: a burst delays only itself.
    var pools = new HashMap<String, Executor>();
    return gateway.follow("requests", "0", entry -> {
      var deciders = pools.computeIfAbsent(entry.getFrom(), sender -> Executors.newFixedThreadPool(64));
      for (var payment : readOrSetAside(entry)) deciders.execute(() -> decide(payment));
    });
  }

  private void decide(Incoming payment) {
    try {
      var outcome = gateway.send(Messages.decision(payment, checkPayment(payment)));
      System.err.println("decided " + payment.uetr() + ": " + outcome.getStatus());
    } catch (Exception error) {
      System.err.println("could not decide " + payment.uetr() + ": " + error);
    }
  }

  /** One row holds an entry's cursor and its payments, so a crash cannot keep one without the other. */
  Connection openBooks() throws SQLException {
    var file = BOOKS + "/" + gateway.bic() + ".sqlite";
    var books = DriverManager.getConnection("jdbc:sqlite:" + file + "?busy_timeout=10000");
    books.createStatement().execute(
        "CREATE TABLE IF NOT EXISTS entries (number INTEGER PRIMARY KEY, id TEXT UNIQUE, cursor TEXT, payments TEXT)");
    return books;
  }

  /** Books each delivery exactly once, for ever. */
  Void bookDeliveries() throws Exception {
    var books = openBooks();
    String cursor;
    try (var last = books.createStatement().executeQuery("SELECT cursor FROM entries ORDER BY number DESC LIMIT 1")) {
      cursor = last.next() ? last.getString("cursor") : "0";
    }
    var insert = books.prepareStatement("INSERT INTO entries (id, cursor, payments) VALUES (?, ?, ?) ON CONFLICT DO NOTHING");
    return gateway.follow("feed", cursor, entry -> {
      // A restored chain uses its heights again.
      insert.setString(1, placeOf(entry) + " " + entry.getSettled());
      insert.setString(2, entry.getCursor());
      insert.setString(3, JSON.toJson(readOrSetAside(entry)));
      if (insert.executeUpdate() > 0)
        System.err.println("booked " + entry.getName() + " from " + entry.getFrom() + ", block " + entry.getHeight());
    });
  }

  List<Incoming> readCredits() throws SQLException {
    var credits = new ArrayList<Incoming>();
    try (var books = openBooks()) {
      var rows = books.createStatement().executeQuery("SELECT payments FROM entries ORDER BY number");
      while (rows.next()) Collections.addAll(credits, JSON.fromJson(rows.getString("payments"), Incoming[].class));
    }
    return credits;
  }

  private Path fileOf(String uetr) {
    return Path.of(BOOKS, gateway.bic() + "-" + uetr + ".xml");
  }

  /** Keeps the document until it has an outcome: a gateway keeps none, and only these bytes are safe to send again. */
  private void send(String uetr, String xml) throws Exception {
    Files.writeString(fileOf(uetr), xml, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
    conclude(uetr, false);
  }

  private void conclude(String uetr, boolean isWithdrawal) throws Exception {
    System.out.print(uetr + " "); // First, so that an interrupted payment can be resent or withdrawn.
    var xml = Files.readString(fileOf(uetr));
    var outcome = isWithdrawal ? gateway.withdraw(xml) : gateway.send(xml);
    var reason = outcome.getReason();
    System.out.println(outcome.getStatus() + (reason == null ? "" : " " + reason.getCode() + " " + reason.getMessage()));
    Files.delete(fileOf(uetr));
  }

  private void run(String command, String[] args) throws Exception {
    switch (command) {
      case "pay" -> {
        var uetr = UUID.randomUUID().toString();
        var customer = new Party(gateway.bic(), "Rheingau Maschinenbau GmbH", "DE81500105171029384756");
        send(uetr, Messages.instantPayment(uetr, customer, new Party(args[1], args[3], args[2]), args[0]));
      }
      case "serve" -> {
        var loops = new ExecutorCompletionService<Void>(Executors.newFixedThreadPool(2));
        loops.submit(this::decideRequests);
        loops.submit(this::bookDeliveries);
        loops.take().get(); // Throws the first error of either: a bank that cannot book must not go on accepting.
      }
      case "credits" -> readCredits().forEach(one ->
          System.out.println(String.join(" ", one.uetr(), one.message(), one.sender(), one.amount(), one.currency())));
      case "return" -> {
        var found = readCredits().stream().filter(credit -> credit.uetr().equals(args[0])).toList();
        if (found.size() != 1) exit(1, found.size() + " booked payments have this UETR.");
        var date = gateway.businessDate(found.get(0).currency());
        send(args[0], Messages.paymentReturn(gateway.bic(), found.get(0), args[1], date));
      }
      case "resend", "withdraw" -> conclude(args[0], command.equals("withdraw"));
      default -> System.out.write(gateway.statement(command, args[0]));
    }
  }

  public static void main(String[] args) {
    if (args.length < 2 || ARGUMENT_COUNTS.getOrDefault(args[1], -1) != args.length - 2)
      exit(List.of(args).contains("--help") ? 0 : 2, USAGE);
    try {
      var url = System.getenv().getOrDefault("GATEWAY", "http://127.0.0.1:7400");
      var bank = new Bank(Gateway.connect(url, args[0], System.getenv("TLS")));
      bank.run(args[1], Arrays.copyOfRange(args, 2, args.length));
    } catch (ApiException error) {
      exit(1, "The gateway answers " + error.getCode() + ": " + error.getResponseBody());
    } catch (Exception error) {
      exit(1, error.toString());
    }
  }

  private static void exit(int code, String message) {
    System.err.println(message);
    System.exit(code);
  }
}
