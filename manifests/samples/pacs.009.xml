<?xml version="1.0" encoding="UTF-8"?>
<!-- Frankfurt covers a customer's transfer to a bank in Mexico, whose correspondent is New York. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.009.001.08">
  <FICdtTrf>
    <GrpHdr>
      <MsgId>FIRST-COVER</MsgId>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
      <NbOfTxs>1</NbOfTxs>
      <SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>
    </GrpHdr>
    <CdtTrfTxInf>
      <PmtId>
        <EndToEndId>COVER-1</EndToEndId>
        <UETR>c3a1e6f0-52d7-4b19-8e44-0f9b7a2d6c15</UETR>
      </PmtId>
      <IntrBkSttlmAmt Ccy="USD">48000.00</IntrBkSttlmAmt>
      <IntrBkSttlmDt>2026-11-23</IntrBkSttlmDt>
      <InstgAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></InstgAgt>
      <InstdAgt><FinInstnId><BICFI>QSWBUS33XXX</BICFI></FinInstnId></InstdAgt>
      <Dbtr><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Dbtr>
      <Cdtr><FinInstnId><BICFI>FARBMXMMXXX</BICFI></FinInstnId></Cdtr>
      <UndrlygCstmrCdtTrf>
        <Dbtr><Nm>Rheingau Maschinenbau GmbH</Nm></Dbtr>
        <DbtrAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></DbtrAgt>
        <CdtrAgt><FinInstnId><BICFI>FARBMXMMXXX</BICFI></FinInstnId></CdtrAgt>
        <Cdtr><Nm>Aceros del Valle SA</Nm></Cdtr>
      </UndrlygCstmrCdtTrf>
    </CdtTrfTxInf>
  </FICdtTrf>
</Document>
