# Three regions of one institution, each with a role (docs/operations/operator.md).
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: three-regions
spec:
  replicas: 3
  faultModel: Crash
  regions:
    - { name: frankfurt, role: Primary }
    - { name: paris, role: Secondary }
    - { name: dublin, role: Audit }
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
      - { bic: QSWADEFFXXX, name: Treasury, key: "9cb49c718c949abb972e8c9101756182c2adbc1d25986b257615c5c3de378df0" }
      - { bic: QSWADEFF001, name: Payments factory, key: "395857a97b419457570af01d702960f916cf0a4dc331e5c29659bae9ad7ab8d9" }
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "1000000000.00" }
      - { institution: QSWADEFF001, currency: EUR, balance: "0.00", debitCap: "250000000.00" }
