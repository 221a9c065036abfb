# Three regions of one institution, each with a role (docs/operations/operator.md#three-regions-with-roles).
# It survives the loss of any one region, but no validator that lies: the Byzantine model needs a fourth region.
# The fault model cannot be changed later. In a cluster, give each institution its own public `key`.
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
  # A payment settles with a signature from each region. One that is down is not waited for until it is back.
  consensus:
    coverage:
      requiredRegions: { frankfurt: 1, paris: 1, dublin: 1 }
  # The only seat of a data centre may be restarted for a new configuration: settlement waits for it, new blocks do not.
  disruption:
    allowSettlementPause: true

  # One in each region, so that banks reach the swarm whichever is lost.
  gateway:
    replicas: 3
    podTemplate:
      topologySpreadConstraints:
        - { maxSkew: 1, topologyKey: topology.kubernetes.io/region, whenUnsatisfiable: DoNotSchedule }

  # Both run in dublin, and their volumes are lost with it. Buckets outlive a region (docs/operations/archive.md).
  archive:
    destination:
      pvc: { size: 500Gi }
  checkpoints:
    schedule: "30 2 * * *"
    destination:
      pvc: { size: 100Gi }

  genesis:
    institutions:
      - { bic: QSWADEFFXXX, name: Treasury }
      - { bic: QSWADEFF001, name: Payments factory }
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "1000000000.00" }
      - { institution: QSWADEFF001, currency: EUR, balance: "0.00", debitCap: "250000000.00" }
