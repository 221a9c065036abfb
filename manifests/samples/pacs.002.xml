<?xml version="1.0" encoding="UTF-8"?>
<!-- Stockholm refuses an instant payment to a closed account. Replace REQUEST by the request's MsgId. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.002.001.10">
  <FIToFIPmtStsRpt>
    <GrpHdr>
      <MsgId>FIRST-DECISION</MsgId>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
      <InstgAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></InstgAgt>
    </GrpHdr>
    <TxInfAndSts>
      <OrgnlGrpInf><OrgnlMsgId>REQUEST</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInf>
      <TxSts>RJCT</TxSts>
      <StsRsnInf><Rsn><Cd>AC04</Cd></Rsn></StsRsnInf>
    </TxInfAndSts>
  </FIToFIPmtStsRpt>
</Document>
