import com.prowidesoftware.swift.model.mx.MxCamt05300108;
import com.prowidesoftware.swift.model.mx.dic.ActiveOrHistoricCurrencyAndAmount;
import com.prowidesoftware.swift.model.mx.dic.CreditDebitCode;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prints a line of JSON for each file: its balances and entries in cents. */
public class ReadStatements {
  static long cents(ActiveOrHistoricCurrencyAndAmount amount, CreditDebitCode side) {
    return amount.getValue().movePointRight(2).longValueExact() * (side == CreditDebitCode.DBIT ? -1 : 1);
  }

  public static void main(String[] files) throws Exception {
    for (var file : files) {
      var statement = MxCamt05300108.parse(Files.readString(Path.of(file))).getBkToCstmrStmt().getStmt().get(0);
      System.out.printf("{\"balances\":%s,\"entries\":%s}%n",
          statement.getBal().stream().map(each -> cents(each.getAmt(), each.getCdtDbtInd())).toList(),
          statement.getNtry().stream().map(each -> cents(each.getAmt(), each.getCdtDbtInd())).toList());
    }
  }
}
