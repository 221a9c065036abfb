<?xml version="1.0" encoding="UTF-8"?>
<!-- One payment from Frankfurt to Stockholm. `npm start` leaves this file for you to submit. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08">
  <FIToFICstmrCdtTrf>
    <GrpHdr>
      <MsgId>FIRST-PAYMENT</MsgId>
      <CreDtTm>2026-11-23T08:30:00Z</CreDtTm>
      <NbOfTxs>1</NbOfTxs>
      <SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>
    </GrpHdr>
    <CdtTrfTxInf>
      <PmtId>
        <EndToEndId>FIRST-PAYMENT</EndToEndId>
        <UETR>7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3</UETR>
      </PmtId>
      <IntrBkSttlmAmt Ccy="EUR">1000000.00</IntrBkSttlmAmt>
      <IntrBkSttlmDt>2026-11-23</IntrBkSttlmDt>
      <ChrgBr>SHAR</ChrgBr>
      <Dbtr><Nm>Rheingau Maschinenbau GmbH</Nm></Dbtr>
      <DbtrAcct><Id><IBAN>DE81500105171029384756</IBAN></Id></DbtrAcct>
      <DbtrAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></DbtrAgt>
      <CdtrAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></CdtrAgt>
      <Cdtr><Nm>Norrby Verktyg AB</Nm></Cdtr>
      <CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct>
    </CdtTrfTxInf>
  </FIToFICstmrCdtTrf>
</Document>
