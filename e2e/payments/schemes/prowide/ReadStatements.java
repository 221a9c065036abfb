import com.google.gson.Gson;
import com.prowidesoftware.swift.model.mx.MxCamt05300108;
import com.prowidesoftware.swift.model.mx.dic.ActiveOrHistoricCurrencyAndAmount;
import com.prowidesoftware.swift.model.mx.dic.CreditDebitCode;
import com.prowidesoftware.swift.model.mx.dic.ReportEntry10;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Prints a line of JSON for each file: its number, its balances and entries in cents, and the entries' details. */
public class ReadStatements {
  static long cents(ActiveOrHistoricCurrencyAndAmount amount, CreditDebitCode side) {
    return amount.getValue().movePointRight(2).longValueExact() * (side == CreditDebitCode.DBIT ? -1 : 1);
  }

  static String text(ActiveOrHistoricCurrencyAndAmount amount) {
    return amount.getValue() + " " + amount.getCcy();
  }

  static Map<String, Object> details(ReportEntry10 entry) {
    var payment = entry.getNtryDtls().getFirst().getTxDtls().getFirst();
    var details = new HashMap<String, Object>();
    details.put("number", entry.getNtryRef());
    details.put("time", payment.getRltdDts().getTxDtTm().toInstant().toEpochMilli());
    // Only a payment with charges has all of the following.
    if (payment.getChrgs() == null) return details;
    details.put("debtor", payment.getRltdPties().getDbtr().getPty().getNm());
    details.put("debtorAccount", payment.getRltdPties().getDbtrAcct().getId().getOthr().getId());
    details.put("debtorAgent", payment.getRltdAgts().getDbtrAgt().getFinInstnId().getBICFI());
    details.put("instructed", text(payment.getAmtDtls().getInstdAmt().getAmt()));
    details.put("charges", text(payment.getChrgs().getRcrd().getFirst().getAmt()));
    details.put("remittance", String.join("|", payment.getRmtInf().getUstrd()));
    return details;
  }

  public static void main(String[] files) throws Exception {
    for (var file : files) {
      var statement = MxCamt05300108.parse(Files.readString(Path.of(file))).getBkToCstmrStmt().getStmt().getFirst();
      var read = Map.of(
          "sequence", statement.getElctrncSeqNb().toString(),
          "balances", statement.getBal().stream().map(each -> cents(each.getAmt(), each.getCdtDbtInd())).toList(),
          "entries", statement.getNtry().stream().map(each -> cents(each.getAmt(), each.getCdtDbtInd())).toList(),
          "details", statement.getNtry().stream().map(ReadStatements::details).toList());
      System.out.write((new Gson().toJson(read) + "\n").getBytes(StandardCharsets.UTF_8));
    }
    System.out.flush();
  }
}
