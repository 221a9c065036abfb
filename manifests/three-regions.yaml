# Three regions of one institution, each with a role (docs/operations/operator.md#three-regions-with-roles).
# It survives the loss of any one region, but no validator that lies: the Byzantine model needs a fourth region.
# The fault model cannot be changed later. In a cluster, give each institution its own public `key`, and
# `access` as in production.yaml, without which nobody can call for it. For a trial, `trialKeys: true` provides both.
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

  # Both run in dublin, and their volumes are lost with it.
  # For real payments use buckets, which outlive a region (docs/operations/archive.md).
  archive:
    destination:
      pvc: { size: 500Gi }
  checkpoints:
    schedule: "30 2 * * *"
    destination:
      pvc: { size: 100Gi }

  # The BICs of manifests/samples/, so that those payments settle.
  genesis:
    institutions:
      - { bic: QSWADEFFXXX, name: Treasury }
      - { bic: QSWBUS33XXX, name: New York subsidiary }
      - { bic: QSWCSGSGXXX, name: Singapore subsidiary }
      - { bic: QSWDSESSXXX, name: Stockholm subsidiary }
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "250000000.00" }
      - { institution: QSWADEFFXXX, currency: USD, balance: "100000000.00" }
      - { institution: QSWBUS33XXX, currency: EUR }
      - { institution: QSWBUS33XXX, currency: USD }
      - { institution: QSWCSGSGXXX, currency: EUR }
      - { institution: QSWCSGSGXXX, currency: USD }
      - { institution: QSWDSESSXXX, currency: EUR }
      - { institution: QSWDSESSXXX, currency: USD }

  # Replace it with the `trail.pub` of your auditor's `swarm audit keys`. Until then the condition AuditSealed is false.
  audit:
    auditorKey: "JtZTryI/R3afEkhsflgHBTUKB+Ilb7UmGINXgNFNDzVygKkEDXFH5nPImdo10joLybBehWLM8elVcbkAESUZT/SkzDlR6VVd3UueGJzLJyhls+qGT5CF/ou4muW8SpxRgfVJlOu62rQTycM6cbwFpIeRuwQ7PwB2FwFV7pBq+5tOdCGqyhQzWAd6R+WrDOsJNGQRpBkLnzNMbCpBSWtCYBy6jdRG/aSaKpsmOpm1ZeYyQYRQIGFZOFaSddu94TOcFkJx3FHPPmYANbeMVEqYVMEDDjVcKtqMgHcSA8Nbn5lO1suKCkiEYrsaaadfRQoQuOtk6nqy5OVkckq86RJWcAYTcLONkXVFGCek68GhykcpwvNQPKAiHhVSH6K0keyTmIV8n3NP7Mx1XkZi97U1nqkjcymMQTYYOQet95p0heEA84fI1QUVk0C6pBsElnt4Ubp9EORyN5UzZQE1Bzu485bPKErPF0FcSuVMQwQtJRCj3ojJ7TWlG3hm9QKfp2GBkoxz5NKklPd8Ply9ckYaUhIZyDODLwk5hjenMwcFjBxIAyG3sfIv7HdJCqCXbHKYi8FbkqGojrVNaWEho1WqqpidB3hJTGRFE9EeKuay9WAit0hJO4hm7OdwwAw7Cro/0+Up7Pui1bd8V4MP53GzKqeYpEiMy/UiuZY5UugCd1g0qAk5IOWs+GpdZxVwBwUamNfBNrxFZhc53/ckkzKWxnwqhHc0XmVmw9m2R1y43vkRogVLbKBuPWF04ErKHVGSRQegVDCC9NCclyUZM9GKFiYLl5hP23m0KcxiwbEyrQdXRpsZJsk0dqx0nXW9Sbcv3wZhcayA5ci7rrc/Epg1GAbDTbmxe9glJBwR6/GCE8qXuKeCY+sfTUhZWQuK5bB5QYpBonLN1TnOPbtJ9ggLbkNdDBvG32mzvtkgyCSk7syTaDiAXXk7xVp43kCx25te/jkw0dTADky54VZtD1EQSwyrOBiOB1gx0EuovayjRhdzt5y9Z9BVd4kxmiFQUVO3ABIXUhWotaghnmrDf2wWG3hnZaWd/czAC2sAhvhBZJMevruzdlKlFlOm0EOU5SAPmwi2VIhje4gpVKRK/ft8sdAhn0hNUrBC1MDHwkKER0mk7UK3IsECO+tq6wBDFLI80ONiusITfesKSjEwu7HAYTADV6dz6bQU4ec4nqBWRsyAjBm4N6dgIQy7sIOTBREjaSWaRpcozem2s3Ui7VuRxkJLEXuECrdUAGed8uQPabZ0SUNjxowA8MttZ1YkGWQ4GpHE+akoGwmC87lZZ1eJy6N3oei2daun2PSHzkOUHNpRq+lt1jmkaaFo8Hd574I5jMJ6h+ZxuneP9wx1AoMXePeS+AIBaHS4XuyU1IG51EGz6GZHNmxp7zE+fXeMyuVa6GAISRbJQxxS8dYDe2lu5scRMgsYVVNn6ywE3nSGHpVFDSpU8He8myxh5mNOrIyYdiprz3NtdwAg7oQJKAu36xZlwve6ZWhLatqQK+SYkQkFebebRfQlBbRs8VO/z2fI3MUuH1Wt3GgzNMEUrVVphv/v+QKyNAh9ev1+/idGNZSWePjDmotAQenjiAP8Wy+wwU1cpbKZBH7ddWIDPwLnPg=="
