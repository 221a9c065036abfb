<?xml version="1.0" encoding="UTF-8"?>
<!-- Stockholm returns a quarter of first-payment.xml. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.004.001.10">
  <PmtRtr>
    <GrpHdr>
      <MsgId>FIRST-RETURN</MsgId>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
      <NbOfTxs>1</NbOfTxs>
      <SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>
    </GrpHdr>
    <TxInf>
      <RtrId>RETURN-1</RtrId>
      <OrgnlGrpInf><OrgnlMsgId>FIRST-PAYMENT</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInf>
      <OrgnlEndToEndId>FIRST-PAYMENT</OrgnlEndToEndId>
      <OrgnlUETR>7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3</OrgnlUETR>
      <RtrdIntrBkSttlmAmt Ccy="EUR">250000.00</RtrdIntrBkSttlmAmt>
      <IntrBkSttlmDt>2026-11-23</IntrBkSttlmDt>
      <InstgAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></InstgAgt>
      <InstdAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></InstdAgt>
      <RtrRsnInf><Rsn><Cd>FOCR</Cd></Rsn></RtrRsnInf>
    </TxInf>
  </PmtRtr>
</Document>
