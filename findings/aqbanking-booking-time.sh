#!/usr/bin/env bash
# One would expect: a reader of camt.053 takes an entry's booking date from either choice of `BookgDt`, `Dt` or `DtTm`.
# What happens: AqBanking reads only `Dt`. With `DtTm`, the transaction has no booking date, and no error is reported.
# What to do: keep the date in `BookgDt/Dt`, and give the time of settlement in `TxDtls/RltdDts/TxDtTm`.
# Source: ISO 20022, camt.053.001.04, type DateAndDateTimeChoice; AqBanking 6.5.3 of Debian 12, profile camt_053_001_04.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
# Its importers are plugins with fixed paths, so it is installed for the system.
command -v aqbanking-cli > /dev/null || apt-get install --yes --quiet aqbanking-tools=6.5.3-1

booking_date_with() {
  cat > statement.xml << END
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.04"><BkToCstmrStmt>
<GrpHdr><MsgId>S1</MsgId><CreDtTm>2027-01-08T18:00:00Z</CreDtTm></GrpHdr>
<Stmt><Id>S1</Id><CreDtTm>2027-01-08T18:00:00Z</CreDtTm><Acct><Id><IBAN>DE02120300000000202051</IBAN></Id></Acct>
<Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">1.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>2027-01-08</Dt></Dt></Bal>
<Ntry><Amt Ccy="EUR">1.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt>$1</BookgDt><BkTxCd/></Ntry>
</Stmt></BkToCstmrStmt></Document>
END
  HOME=$folder aqbanking-cli -D own import --importer=xml --profile=camt_053_001_04 -f statement.xml 2> /dev/null |
    sed -n '/ transaction {/,/#transaction/s/.*char date="\(.*\)"/\1/p'
}
of_date=$(booking_date_with '<Dt>2027-01-08</Dt>')
of_time=$(booking_date_with '<DtTm>2027-01-08T09:30:00Z</DtTm>')
version=$(dpkg-query --show --showformat '${Version}' aqbanking-tools)
echo "AqBanking $version: the booking date is '$of_date' with Dt, and '$of_time' with DtTm"
[ "$of_date/$of_time" = 20270108/ ] || { echo "AqBanking reads booking dates differently now"; exit 1; }
