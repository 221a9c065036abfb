<?xml version="1.0" encoding="UTF-8"?>
<!-- Stockholm refuses the recall in camt.056.xml, by its customer's decision. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.029.001.09">
  <RsltnOfInvstgtn>
    <Assgnmt>
      <Id>FIRST-ANSWER</Id>
      <Assgnr><Agt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></Agt></Assgnr>
      <Assgne><Agt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Agt></Assgne>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
    </Assgnmt>
    <RslvdCase><Id>CASE-1</Id><Cretr><Agt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Agt></Cretr></RslvdCase>
    <Sts><Conf>RJCR</Conf></Sts>
    <CxlDtls>
      <TxInfAndSts>
        <CxlStsId>ANSWER-1</CxlStsId>
        <OrgnlGrpInf><OrgnlMsgId>FIRST-PAYMENT</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInf>
        <OrgnlEndToEndId>FIRST-PAYMENT</OrgnlEndToEndId>
        <OrgnlUETR>7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3</OrgnlUETR>
        <CxlStsRsnInf><Rsn><Cd>CUST</Cd></Rsn></CxlStsRsnInf>
      </TxInfAndSts>
    </CxlDtls>
  </RsltnOfInvstgtn>
</Document>
