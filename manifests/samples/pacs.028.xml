<?xml version="1.0" encoding="UTF-8"?>
<!-- Stockholm asks what became of pacs.004.xml. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.028.001.03">
  <FIToFIPmtStsReq>
    <GrpHdr>
      <MsgId>FIRST-QUESTION</MsgId>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
      <InstgAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></InstgAgt>
    </GrpHdr>
    <TxInf>
      <OrgnlGrpInf><OrgnlMsgId>FIRST-RETURN</OrgnlMsgId><OrgnlMsgNmId>pacs.004.001.10</OrgnlMsgNmId></OrgnlGrpInf>
      <OrgnlUETR>7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3</OrgnlUETR>
    </TxInf>
  </FIToFIPmtStsReq>
</Document>
