<?xml version="1.0" encoding="UTF-8"?>
<!-- Frankfurt moves euros from its main account to one named "reserve", which must have been opened. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.050.001.05">
  <LqdtyCdtTrf>
    <MsgHdr>
      <MsgId>FIRST-LIQUIDITY</MsgId>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
    </MsgHdr>
    <LqdtyCdtTrf>
      <LqdtyTrfId><EndToEndId>SWEEP</EndToEndId><TxId>LIQUIDITY-1</TxId></LqdtyTrfId>
      <CdtrAcct><Id><Othr><Id>reserve</Id></Othr></Id></CdtrAcct>
      <TrfdAmt><AmtWthCcy Ccy="EUR">5000000.00</AmtWthCcy></TrfdAmt>
      <Dbtr><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Dbtr>
      <SttlmDt>2026-11-23</SttlmDt>
    </LqdtyCdtTrf>
  </LqdtyCdtTrf>
</Document>
