# Three validators in three data centres of one institution. Tolerates crashes, but no Byzantine faults.
# Any one of the three may fail; the Byzantine model needs four validators for that. The fault model cannot be changed
# later: choose `Crash` only if one party runs every seat.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: treasury
spec:
  replicas: 3
  faultModel: Crash
  regions:
    - name: frankfurt
    - name: paris
    - name: dublin
  placement:
    surviveRegionLoss: true
  # The only seat of a data centre may be restarted for a new configuration: settlement waits for it, new blocks do not.
  disruption:
    allowSettlementPause: true

  checkpoints:
    schedule: "30 2 * * *"
    destination:
      pvc: { size: 100Gi }

  genesis:
    institutions:
      - bic: QSWADEFFXXX
        name: Treasury
        key: "9cb49c718c949abb972e8c9101756182c2adbc1d25986b257615c5c3de378df0"
        # Replace it with the bank's own authority and subject. Without `access` nobody can call for the bank.
        access:
          authorities:
            - name: ca
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIHvMIGioAMCAQICAQEwBQYDK2VwMBcxFTATBgNVBAMMDEZyYW5rZnVydCBDQTAe
                Fw0yNzAxMDUyMDIwNDBaFw0zNzAxMDIyMDIwNDBaMBcxFTATBgNVBAMMDEZyYW5r
                ZnVydCBDQTAqMAUGAytlcAMhAEC0YQWUJL/nTR+kDbwrw7JcC2hJVGEdueZI4/HE
                3jSUoxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAClZC+N7V2bEQHLRB8QY
                Lizg2G0mjQC0bQ3fCCYa5rX+RXot10Po40B4JA8k11ubADgWXO1ANpSAVbTAHXWD
                xgw=
                -----END CERTIFICATE-----
          principals:
            - { name: payments, roles: [read, pay], subjects: ["CN=treasury,O=Example Bank Frankfurt,C=DE"] }
      - bic: QSWADEFF001
        name: Payments factory
        key: "395857a97b419457570af01d702960f916cf0a4dc331e5c29659bae9ad7ab8d9"
        # Replace it with the bank's own authority and subject. Without `access` nobody can call for the bank.
        access:
          authorities:
            - name: ca
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIHvMIGioAMCAQICAQEwBQYDK2VwMBcxFTATBgNVBAMMDEZyYW5rZnVydCBDQTAe
                Fw0yNzAxMDUyMDIwNDBaFw0zNzAxMDIyMDIwNDBaMBcxFTATBgNVBAMMDEZyYW5r
                ZnVydCBDQTAqMAUGAytlcAMhAEC0YQWUJL/nTR+kDbwrw7JcC2hJVGEdueZI4/HE
                3jSUoxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAClZC+N7V2bEQHLRB8QY
                Lizg2G0mjQC0bQ3fCCYa5rX+RXot10Po40B4JA8k11ubADgWXO1ANpSAVbTAHXWD
                xgw=
                -----END CERTIFICATE-----
          principals:
            - { name: payments, roles: [read, pay], subjects: ["CN=payments-factory,O=Example Bank Frankfurt,C=DE"] }
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "1000000000.00" }
      - { institution: QSWADEFF001, currency: EUR, balance: "0.00", debitCap: "250000000.00" }
