package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.security.MessageDigest;
import java.time.*;
import java.util.*;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.openapitools.client.model.FeedEntry;
import org.w3c.dom.*;

/** The ISO 20022 documents that the bank reads and writes. */
class Messages {
  record Party(String bic, String name, String iban) {}

  /** A payment or a return to this bank. `sender` is a BIC, and `amount` decimal text. */
  record Incoming(String uetr, String sender, String amount, String currency, String iban, String message, String messageId) {}

  private static final String SETTLEMENT = "<NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>";
  private static final Clock CLOCK = Clock.tickMillis(ZoneOffset.UTC);

  /** Refuses a DOCTYPE, and with it all entities. */
  static Document parse(byte[] xml) throws Exception {
    var factory = DocumentBuilderFactory.newDefaultNSInstance();
    factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
    return factory.newDocumentBuilder().parse(new ByteArrayInputStream(xml));
  }

  /** Returns the entry's payments; none for a notice, such as a recall. */
  static List<Incoming> readPayments(FeedEntry entry) throws Exception {
    var payments = new ArrayList<Incoming>();
    for (var payment : transactions(parse(entry.getXml().getBytes(UTF_8))).toList()) {
      var amount = (Element) select(payment, "IntrBkSttlmAmt|RtrdIntrBkSttlmAmt").findFirst().orElseThrow();
      var ids = entry.getIds() == null || entry.getIds().isEmpty() ? entry.getUetrs() : entry.getIds();
      var uetr = textAt(payment, "OrgnlUETR").orElseGet(() -> ids.get(payments.size()));
      var iban = textAt(payment, "CdtrAcct/Id/IBAN").orElse("");
      payments.add(new Incoming(uetr, entry.getFrom(), amount.getTextContent(), amount.getAttribute("Ccy"), iban,
          entry.getName(), entry.getMessageId()));
    }
    return payments;
  }

  /** Looks into batches and envelopes, but no deeper: the sender may reuse any name in its supplementary data. */
  private static Stream<Node> transactions(Node node) {
    if ("Document".equals(node.getLocalName())) return select(node, ".+/CdtTrfTxInf|TxInf");
    return select(node, ".+").flatMap(Messages::transactions);
  }

  /** `path`: a pattern of element names for each level. */
  private static Stream<Node> select(Node parent, String path) {
    var steps = path.split("/", 2);
    return Stream.iterate(parent.getFirstChild(), Objects::nonNull, Node::getNextSibling)
        .filter(child -> child instanceof Element && child.getLocalName().matches(steps[0]))
        .flatMap(child -> steps.length == 1 ? Stream.of(child) : select(child, steps[1]));
  }

  private static Optional<String> textAt(Node parent, String path) {
    return select(parent, path).findFirst().map(Node::getTextContent);
  }

  /** A SEPA instant payment in euros. It times out 7 s from now. */
  static String instantPayment(String uetr, Party debtor, Party creditor, String amount) {
    var id = uetr.replace("-", "");
    var parties = party("Dbtr", debtor) + agent("DbtrAgt", debtor.bic) + agent("CdtrAgt", creditor.bic) + party("Cdtr", creditor);
    return document("pacs.008.001.08", "FIToFICstmrCdtTrf", SETTLEMENT, """
        <CdtTrfTxInf><PmtId><EndToEndId>%s</EndToEndId><TxId>%s</TxId><UETR>%s</UETR></PmtId>
        <PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>
        <IntrBkSttlmAmt Ccy="EUR">%s</IntrBkSttlmAmt><IntrBkSttlmDt>%s</IntrBkSttlmDt>
        <AccptncDtTm>%s</AccptncDtTm><ChrgBr>SLEV</ChrgBr>%s</CdtTrfTxInf>
        """.formatted(id, id, uetr, escape(amount), LocalDate.now(CLOCK), CLOCK.instant(), parties));
  }

  /** The answer to a request. `verdict` is ACCP, or the reason code of a refusal. */
  static String decision(Incoming payment, String verdict) {
    var refusal = "<TxSts>RJCT</TxSts><StsRsnInf><Rsn><Cd>" + escape(verdict) + "</Cd></Rsn></StsRsnInf>";
    var body = original(payment) + (verdict.equals("ACCP") ? "<TxSts>ACCP</TxSts>" : refusal);
    return document("pacs.002.001.10", "FIToFIPmtStsRpt", "", "<TxInfAndSts>" + body + "</TxInfAndSts>");
  }

  /** Returns the whole amount. The RtrId is derived from the payment, so a second return is a duplicate. */
  static String paymentReturn(String bic, Incoming payment, String reason, String businessDate) throws Exception {
    var digest = MessageDigest.getInstance("SHA-256").digest((payment.sender + payment.uetr).getBytes(UTF_8));
    // A payment without a UETR is known by its paymentId, which has no dashes.
    var uetr = payment.uetr.contains("-") ? "<OrgnlUETR>" + payment.uetr + "</OrgnlUETR>" : "";
    return document("pacs.004.001.09", "PmtRtr", SETTLEMENT, """
        <TxInf><RtrId>%s</RtrId>%s<RtrdIntrBkSttlmAmt Ccy="%s">%s</RtrdIntrBkSttlmAmt>
        <IntrBkSttlmDt>%s</IntrBkSttlmDt>%s<RtrRsnInf><Rsn><Cd>%s</Cd></Rsn></RtrRsnInf></TxInf>
        """.formatted(HexFormat.of().formatHex(digest, 0, 16), original(payment) + uetr, payment.currency, payment.amount,
            businessDate, agent("InstgAgt", bic) + agent("InstdAgt", payment.sender), escape(reason)));
  }

  private static String document(String name, String root, String header, String body) {
    return """
        <Document xmlns="urn:iso:std:iso:20022:tech:xsd:%s"><%s>
        <GrpHdr><MsgId>%s</MsgId><CreDtTm>%s</CreDtTm>%s</GrpHdr>%s</%s></Document>
        """.formatted(name, root, UUID.randomUUID().toString().substring(4), CLOCK.instant(), header, body, root);
  }

  private static String agent(String role, String bic) {
    return "<%s><FinInstnId><BICFI>%s</BICFI></FinInstnId></%s>".formatted(role, escape(bic), role);
  }

  private static String party(String role, Party holder) {
    return "<%s><Nm>%s</Nm></%s>".formatted(role, escape(holder.name), role)
        + "<%sAcct><Id><IBAN>%s</IBAN></Id></%sAcct>".formatted(role, escape(holder.iban), role);
  }

  private static String original(Incoming payment) {
    return "<OrgnlGrpInf><OrgnlMsgId>%s</OrgnlMsgId><OrgnlMsgNmId>%s</OrgnlMsgNmId></OrgnlGrpInf>"
        .formatted(escape(payment.messageId), payment.message);
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
