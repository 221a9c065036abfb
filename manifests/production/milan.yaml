# The cluster in eu-south. See terms.yaml.
#
# Replace names, keys, buckets and addresses with your own. docs/operations/operator.md lists the required Secrets.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: milan
spec:
  # Pinned, so that an upgrade of the operator changes nothing here. When you change this line, this site is upgraded.
  image: registry.bank.example/validator-swarm:0.1.0
  imagePullSecrets:
    - name: registry
  site:
    chainName: production
    # The company's key that signs the cards of all its sites. Keep its private key offline.
    owner: "231da2e5f25a339300b81359cf61562c58dec1a0cd8a427a2366b37f011d97e1"
  replicas: 1
  regions:
    - name: eu-south
      weight: 6
      zones: [EU]
      nodeSelector: { topology.kubernetes.io/region: eu-south-1, bank.example/pool: settlement }
      tolerations: &settlement
        - { key: bank.example/settlement, operator: Exists, effect: NoSchedule }
  # Other sites reach each seat at the address of its Service (docs/operations/site-networks.md).
  exposure:
    type: LoadBalancer

  # 1,000 payments a second around the clock. For that the operator gives each validator 3840Mi of memory and a volume
  # of 251Gi (docs/operations/sizing.md).
  capacity:
    paymentsPerDay: 86400000
  storage:
    storageClassName: fast-ssd
  podTemplate:
    resources:
      requests: { cpu: "2" }
    priorityClassName: settlement

  gateway:
    replicas: 3
    service:
      type: LoadBalancer
    podTemplate:
      resources:
        requests: { cpu: 500m, memory: 512Mi }
        limits: { memory: 1Gi }
      nodeSelector: { bank.example/pool: settlement }
      tolerations: *settlement
      priorityClassName: settlement
    tls:
      secretName: gateway-server

  # A new release runs beside the old one until it has computed the same results. For a day you can roll it back.
  rollout:
    strategy: BlueGreen

  # Each bucket has credentials of its own. `checkpoints` and `archive` refer to the buckets by name.
  objectStores:
    # Checkpoints cannot be deleted for 35 days, even with the bucket's credentials.
    - name: checkpoints
      bucket: bank-settlement-milan-checkpoints
      prefix: production/
      region: eu-south-1
      credentialsSecret: checkpoint-store
      objectLock: { mode: Compliance, days: 35 }
    - name: archive
      bucket: bank-settlement-milan-archive
      region: eu-south-1
      credentialsSecret: archive-store
      objectLock: { mode: Compliance, days: 3653 }
    # Erasing personal data deletes its key, so a store for keys has no lock.
    - name: keys
      bucket: bank-settlement-milan-keys
      region: eu-south-1
      credentialsSecret: archive-keys
    - name: archive-2
      bucket: bank-settlement-milan-archive-2
      region: eu-central-1
      credentialsSecret: archive-store-2
      objectLock: { mode: Compliance, days: 3653 }
    - name: keys-2
      bucket: bank-settlement-milan-keys-2
      region: eu-central-1
      credentialsSecret: archive-keys-2
    - name: archive-eu
      bucket: bank-settlement-milan-archive-eu
      region: eu-south-1
      credentialsSecret: archive-store-eu
      objectLock: { mode: Compliance, days: 3653 }
    - name: keys-eu
      bucket: bank-settlement-milan-keys-eu
      region: eu-south-1
      credentialsSecret: archive-keys-eu
    - name: archive-eu-2
      bucket: bank-settlement-milan-archive-eu-2
      region: eu-central-1
      credentialsSecret: archive-store-eu-2
      objectLock: { mode: Compliance, days: 3653 }
    - name: keys-eu-2
      bucket: bank-settlement-milan-keys-eu-2
      region: eu-central-1
      credentialsSecret: archive-keys-eu-2

  checkpoints:
    schedule: "0 */6 * * *"
    retention: 56
    maxAgeSeconds: 28800
    podTemplate:
      nodeSelector: { bank.example/pool: settlement }
      tolerations: *settlement
      priorityClassName: settlement
    destination: { objectStore: checkpoints }

  # The chain says for how long payments are kept: see `genesis.controls`. Personal data of the EU stays in the EU.
  archive:
    destination: { objectStore: archive }
    keyStore: keys
    # In another region, so that payments go on while the first store is away.
    second: { objectStore: archive-2, keyStore: keys-2 }
    zones:
      - name: EU
        destination: { objectStore: archive-eu }
        keyStore: keys-eu
        second: { objectStore: archive-eu-2, keyStore: keys-eu-2 }
    podTemplate:
      resources:
        requests: { cpu: 500m, memory: 512Mi }
        limits: { memory: 1Gi }
      nodeSelector: { bank.example/pool: settlement }
      tolerations: *settlement
      priorityClassName: settlement
  monitoring:
    prometheus:
      url: http://prometheus.monitoring.svc:9090
    tracing:
      endpoint: http://otel-collector.monitoring.svc:4318

  # Limits within which manifests/autoscaling.yaml may change `replicas`.
  autoscaling:
    minSeats: 1
    maxSeats: 2

  # The operator's key. It manages validators and cannot move money.
  authority:
    keySecretName: production-operator
  genesis:
    # Payments stay provable for ten years, and their personal data readable for five. No later edit shortens that.
    controls:
      retentionDays: 3653
      personalDataDays: 1827
    # All four sites in the EU serve these banks, so each lists them alike.
    # `access` names each bank's systems and people, and the authority that issues their client certificates. Replace it
    # with what each bank gives you. Later the bank changes it itself (docs/operations/controls.md).
    institutions:
      - bic: QSWADEFFXXX
        name: Example Bank Frankfurt
        zone: EU
        key: "a962452ace820509ccce7446b0eee6d107329eb8c7fc39fcdf136aa6d5a525b4"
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
            - { name: payments, roles: [read, pay], subjects: ["CN=payments,O=Example Bank Frankfurt,C=DE"] }
      - bic: QSWDSESSXXX
        name: Example Bank Stockholm
        zone: EU
        key: "cc3fb923e33efffb7c6fbcc598eed353a65047e5419b05cd6c92ae0c7922718a"
        access:
          authorities:
            - name: ca
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIHvMIGioAMCAQICAQEwBQYDK2VwMBcxFTATBgNVBAMMDFN0b2NraG9sbSBDQTAe
                Fw0yNzAxMDUyMDIwNDBaFw0zNzAxMDIyMDIwNDBaMBcxFTATBgNVBAMMDFN0b2Nr
                aG9sbSBDQTAqMAUGAytlcAMhAJ4tgiElXMdaRh74Zl07JgoAlCjVBikHifqvIJpD
                IxJroxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBACj5PZVB0Ewdk5bmu6wu
                ZbGtL7EaoxovambP83pqC4sdTv1ptWh29KyO1Y69b/vYVPaVWESIAD5ZQH9F3RO6
                pA8=
                -----END CERTIFICATE-----
          principals:
            - { name: payments, roles: [read, pay], subjects: ["CN=payments,O=Example Bank Stockholm,C=SE"] }
    # The gateways' own key, `delegate.hex` in that Secret. It signs single payments in bundles, which `capacity` relies on.
    # Beyond these limits the bank's key signs each payment, at several times the cost, so `day` equals the accounts'
    # `perDayLimit`. Raise both together: at a quarter of `capacity`, they last a bank's day only if payments average 46.00.
    # Each bank can change or revoke its limits later (docs/operations/governance.md#bundle-single-payments).
    delegate:
      key: "fbc391998ee6cf6b1bdbc890f2d11be8c12ff06945b1297112401a7d8365f219"
      # It also signs the banks' answers to instant payments, and their cancellations.
      decides: true
      limits:
        - { currency: EUR, payment: "100000.00", day: "1000000000.00" }
        - { currency: USD, payment: "100000.00", day: "1000000000.00" }

  # Replace it with the `trail.pub` of your auditor's `swarm audit keys`. Until then the condition AuditSealed is false.
  audit:
    auditorKey: "JtZTryI/R3afEkhsflgHBTUKB+Ilb7UmGINXgNFNDzVygKkEDXFH5nPImdo10joLybBehWLM8elVcbkAESUZT/SkzDlR6VVd3UueGJzLJyhls+qGT5CF/ou4muW8SpxRgfVJlOu62rQTycM6cbwFpIeRuwQ7PwB2FwFV7pBq+5tOdCGqyhQzWAd6R+WrDOsJNGQRpBkLnzNMbCpBSWtCYBy6jdRG/aSaKpsmOpm1ZeYyQYRQIGFZOFaSddu94TOcFkJx3FHPPmYANbeMVEqYVMEDDjVcKtqMgHcSA8Nbn5lO1suKCkiEYrsaaadfRQoQuOtk6nqy5OVkckq86RJWcAYTcLONkXVFGCek68GhykcpwvNQPKAiHhVSH6K0keyTmIV8n3NP7Mx1XkZi97U1nqkjcymMQTYYOQet95p0heEA84fI1QUVk0C6pBsElnt4Ubp9EORyN5UzZQE1Bzu485bPKErPF0FcSuVMQwQtJRCj3ojJ7TWlG3hm9QKfp2GBkoxz5NKklPd8Ply9ckYaUhIZyDODLwk5hjenMwcFjBxIAyG3sfIv7HdJCqCXbHKYi8FbkqGojrVNaWEho1WqqpidB3hJTGRFE9EeKuay9WAit0hJO4hm7OdwwAw7Cro/0+Up7Pui1bd8V4MP53GzKqeYpEiMy/UiuZY5UugCd1g0qAk5IOWs+GpdZxVwBwUamNfBNrxFZhc53/ckkzKWxnwqhHc0XmVmw9m2R1y43vkRogVLbKBuPWF04ErKHVGSRQegVDCC9NCclyUZM9GKFiYLl5hP23m0KcxiwbEyrQdXRpsZJsk0dqx0nXW9Sbcv3wZhcayA5ci7rrc/Epg1GAbDTbmxe9glJBwR6/GCE8qXuKeCY+sfTUhZWQuK5bB5QYpBonLN1TnOPbtJ9ggLbkNdDBvG32mzvtkgyCSk7syTaDiAXXk7xVp43kCx25te/jkw0dTADky54VZtD1EQSwyrOBiOB1gx0EuovayjRhdzt5y9Z9BVd4kxmiFQUVO3ABIXUhWotaghnmrDf2wWG3hnZaWd/czAC2sAhvhBZJMevruzdlKlFlOm0EOU5SAPmwi2VIhje4gpVKRK/ft8sdAhn0hNUrBC1MDHwkKER0mk7UK3IsECO+tq6wBDFLI80ONiusITfesKSjEwu7HAYTADV6dz6bQU4ec4nqBWRsyAjBm4N6dgIQy7sIOTBREjaSWaRpcozem2s3Ui7VuRxkJLEXuECrdUAGed8uQPabZ0SUNjxowA8MttZ1YkGWQ4GpHE+akoGwmC87lZZ1eJy6N3oei2daun2PSHzkOUHNpRq+lt1jmkaaFo8Hd574I5jMJ6h+ZxuneP9wx1AoMXePeS+AIBaHS4XuyU1IG51EGz6GZHNmxp7zE+fXeMyuVa6GAISRbJQxxS8dYDe2lu5scRMgsYVVNn6ywE3nSGHpVFDSpU8He8myxh5mNOrIyYdiprz3NtdwAg7oQJKAu36xZlwve6ZWhLatqQK+SYkQkFebebRfQlBbRs8VO/z2fI3MUuH1Wt3GgzNMEUrVVphv/v+QKyNAh9ev1+/idGNZSWePjDmotAQenjiAP8Wy+wwU1cpbKZBH7ddWIDPwLnPg=="
