<?xml version="1.0" encoding="UTF-8"?>
<!-- Frankfurt makes the payment of first-payment.xml urgent. That is rejected with AG09 unless the payment waits. -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.007.001.08">
  <ModfyTx>
    <MsgHdr>
      <MsgId>FIRST-CHANGE</MsgId>
      <CreDtTm>2026-11-23T09:00:00Z</CreDtTm>
    </MsgHdr>
    <Mod>
      <PmtId>
        <LngBizId>
          <UETR>7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3</UETR>
          <IntrBkSttlmAmt>1000000.00</IntrBkSttlmAmt>
          <IntrBkSttlmDt>2026-11-23</IntrBkSttlmDt>
          <InstgAgt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></InstgAgt>
          <InstdAgt><FinInstnId><BICFI>QSWDSESSXXX</BICFI></FinInstnId></InstdAgt>
        </LngBizId>
      </PmtId>
      <NewPmtValSet><Prty><Cd>URGT</Cd></Prty></NewPmtValSet>
    </Mod>
  </ModfyTx>
</Document>
