package bank;

import com.google.gson.JsonParseException;
import java.io.*;
import java.nio.file.*;
import java.util.Set;
import java.util.concurrent.Callable;
import org.openapitools.client.*;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

/** The connection to a gateway. `org.openapitools.client` is generated from its OpenAPI document. */
record Gateway(String bic, PaymentsApi payments, FeedsApi feeds, AccountsApi accounts) {
  private static final int WAIT_SECONDS = 30;

  interface EntryHandler {
    void handle(FeedEntry entry) throws Exception;
  }

  /** `tls`: null, or a folder with the bank's certificate and key, and the authority of the gateway's, in PEM. */
  static Gateway connect(String url, String bic, String tls) throws Exception {
    // The default timeout of 10 s would end every long poll.
    var client = new ApiClient().setBasePath(url).setReadTimeout(90_000);
    client.setApiKey(bic);
    if (tls != null)
      try (var authority = Files.newInputStream(Path.of(tls, "ca.crt"))) {
        client.setKeyManagers(Pem.keyManagers(tls)).setSslCaCert(authority);
      }
    return new Gateway(bic, new PaymentsApi(client), new FeedsApi(client), new AccountsApi(client));
  }

  /** Posts a document, and returns its outcome: ACSC, RJCT, or PDNG if it waits for funds or for its date. */
  PaymentStatus send(String xml) throws Exception {
    for (; ; Thread.sleep(100)) {
      var payment = outcomeOf(() -> payments.submitFile(xml, null, WAIT_SECONDS, null, null, null));
      // A netted payment waits for its cycle, and a held one for its creditor's decision.
      var isHeld = payment.getPending() != null && payment.getPending().getWaitsFor().getValue().equals("decision");
      if (payment.getStatus() != PaymentStatus.StatusEnum.ACSP && !isHeld) return payment;
    }
  }

  /** Returns the outcome of a document that was sent: RJCT DS02, unless the ledger has executed it before. */
  PaymentStatus withdraw(String xml) throws Exception {
    var payment = outcomeOf(() -> payments.withdrawFile(xml, null));
    // A payment that came first may still be open. Resending it pays nothing more, and waits for its end.
    return payment.getStatus() == PaymentStatus.StatusEnum.RJCT ? payment : send(xml);
  }

  /** Only 422 is a rejection. Any other error says nothing about the payment. */
  private static PaymentStatus outcomeOf(Callable<StatusReport> operation) throws Exception {
    StatusReport report;
    try {
      report = withRetries(operation);
    } catch (ApiException error) {
      if (error.getCode() != 422) throw error;
      report = StatusReport.fromJson(error.getResponseBody());
    }
    if (report.getReasons().isEmpty()) return report.getPayments().get(0);
    return new PaymentStatus().status(PaymentStatus.StatusEnum.RJCT).reason(report.getReasons().get(0));
  }

  /** Handles the entries of `feed` or `requests` after a cursor. Throws at a gap, which needs a reconciliation. */
  Void follow(String feed, String cursor, EntryHandler handler) throws Exception {
    while (true) {
      var from = cursor;
      var page = withRetries(() -> feed.equals("requests")
          ? feeds.readRequests(bic, from, null, WAIT_SECONDS)
          : feeds.readFeed(bic, from, null, WAIT_SECONDS));
      for (var entry : page.getEntries()) {
        if (entry.getKind() == FeedEntry.KindEnum.ERASED)
          throw new IOException("The content of entry " + entry.getCursor() + " is no longer kept.");
        handler.handle(entry);
      }
      cursor = page.getNext();
    }
  }

  /** Returns the open business day. A return with the clock's date would be late after the day's close. */
  String businessDate(String currency) throws Exception {
    var own = withRetries(() -> accounts.listAccounts()).getAccounts().stream();
    return own.filter(one -> one.getCurrency().equals(currency)).findFirst().orElseThrow().getBusinessDate().toString();
  }

  /** Returns the camt.053 of the last closed business day, or for `report` the camt.052 of the open one. */
  byte[] statement(String kind, String currency) throws Exception {
    File download = withRetries(() -> kind.equals("report")
        ? accounts.getIntradayReport(currency, null, null)
        : accounts.getStatement(currency, null, null, null));
    var xml = Files.readAllBytes(download.toPath());
    Files.delete(download.toPath());
    Messages.parse(xml); // A proxy may pass on half a document without an error.
    return xml;
  }

  /** An error leaves the outcome unknown. Resending the same bytes is always safe, and never pays twice. */
  private static <T> T withRetries(Callable<T> operation) throws Exception {
    for (var delay = 100; ; delay = Math.min(2 * delay, 5_000)) {
      try {
        var result = operation.call();
        if (result != null) return result;
      } catch (ApiException error) {
        if (!Set.of(0, 429).contains(error.getCode()) && error.getCode() < 500) throw error; // 0: no response
        System.err.println("retrying: " + (error.getCode() == 0 ? error.getCause() : error.getResponseBody()));
      } catch (JsonParseException error) {
        System.err.println("retrying: " + error); // only part of a response
      }
      Thread.sleep(delay);
    }
  }
}
