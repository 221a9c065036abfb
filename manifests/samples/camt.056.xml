<?xml version="1.0" encoding="UTF-8"?>
<!-- Frankfurt recalls first-payment.xml as a duplicate. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.056.001.08">
  <FIToFIPmtCxlReq>
    <Assgnmt>
      <Id>FIRST-RECALL</Id>
      <Assgnr><Agt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Agt></Assgnr>
      <Assgne><Agt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></Agt></Assgne>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
    </Assgnmt>
    <Case><Id>CASE-1</Id><Cretr><Agt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Agt></Cretr></Case>
    <Undrlyg>
      <TxInf>
        <CxlId>RECALL-1</CxlId>
        <OrgnlGrpInf><OrgnlMsgId>FIRST-PAYMENT</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInf>
        <OrgnlEndToEndId>FIRST-PAYMENT</OrgnlEndToEndId>
        <OrgnlUETR>7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3</OrgnlUETR>
        <OrgnlIntrBkSttlmAmt Ccy="EUR">1000000.00</OrgnlIntrBkSttlmAmt>
        <CxlRsnInf><Rsn><Cd>DUPL</Cd></Rsn></CxlRsnInf>
      </TxInf>
    </Undrlyg>
  </FIToFIPmtCxlReq>
</Document>
