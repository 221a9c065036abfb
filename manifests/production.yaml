# One company in one cluster that spans six regions, with eight validators of equal power. Settlement continues while a
# validator restarts, and any region may fail. docs/operations/on-call.md#install leads from this file to a first payment.
#
# Replace the hosts, buckets, roles, banks and sizes with your own. Its keys are placeholders, which
# `kubectl swarm key fill` replaces. The folder production/ has the same swarm in six clusters.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: production
spec:
  # Pinned, so that an upgrade of the operator changes nothing here. If nodes cannot pull it, add `imagePullSecrets`.
  image: registry.bank.example/validator-swarm:0.1.0
  replicas: 8
  # Seats go to the regions in turn, so those with two come first. The zone EU has four regions, so that it can lose one.
  regions:
    - name: us-east
      weight: 12
      nodeSelector: { topology.kubernetes.io/region: us-east-1, bank.example/pool: settlement }
      tolerations: &settlement
        - { key: bank.example/settlement, operator: Exists, effect: NoSchedule }
    - name: ap-south
      weight: 12
      nodeSelector: { topology.kubernetes.io/region: ap-south-1, bank.example/pool: settlement }
      tolerations: *settlement
    - name: eu-west
      weight: 6
      zones: [EU]
      nodeSelector: { topology.kubernetes.io/region: eu-west-1, bank.example/pool: settlement }
      tolerations: *settlement
    - name: eu-north
      weight: 6
      zones: [EU]
      nodeSelector: { topology.kubernetes.io/region: eu-north-1, bank.example/pool: settlement }
      tolerations: *settlement
    - name: eu-central
      weight: 6
      zones: [EU]
      nodeSelector: { topology.kubernetes.io/region: eu-central-1, bank.example/pool: settlement }
      tolerations: *settlement
    - name: eu-south
      weight: 6
      zones: [EU]
      nodeSelector: { topology.kubernetes.io/region: eu-south-1, bank.example/pool: settlement }
      tolerations: *settlement
  placement:
    surviveRegionLoss: true
  consensus:
    coverage:
      # Every quorum has two regions of the EU anyway. Requiring one would pause settlement while its only seat restarts.
      requiredRegions: { us-east: 1, ap-south: 1 }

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

  # How every component reaches servers outside the cluster (docs/operations/outgoing.md).
  outgoing:
    trustedAuthorities:
      - configMapName: bank-ca
    # If it asks for a password, add `credentialsSecret`.
    proxy:
      url: http://proxy.bank.example:3128
    workloadIdentity:
      tokenService: https://sts.bank.example

  # No bucket has static keys: a pod exchanges a token of its ServiceAccount for the bucket's role. At AWS, leave out
  # `tokenService`, and give each bucket a `region` instead of an `endpoint`.
  # `checkpoints` and `archive` refer to the buckets by name.
  objectStores:
    # Checkpoints cannot be deleted for 35 days, even with the bucket's role.
    - name: checkpoints
      bucket: bank-settlement-checkpoints
      prefix: production/
      endpoint: https://s3.eu-central.bank.example
      roleArn: arn:aws:iam::111122223333:role/checkpoints
      objectLock: { mode: Compliance, days: 35 }
    - name: archive
      bucket: bank-settlement-archive
      endpoint: https://s3.eu-central.bank.example
      roleArn: arn:aws:iam::111122223333:role/archive
      objectLock: { mode: Compliance, days: 3653 }
    # Erasing personal data deletes its key, so a store for keys has no lock.
    - name: keys
      bucket: bank-settlement-keys
      endpoint: https://s3.eu-central.bank.example
      roleArn: arn:aws:iam::111122223333:role/keys
    - name: archive-2
      bucket: bank-settlement-archive-2
      endpoint: https://s3.eu-west.bank.example
      roleArn: arn:aws:iam::111122223333:role/archive
      objectLock: { mode: Compliance, days: 3653 }
    - name: keys-2
      bucket: bank-settlement-keys-2
      endpoint: https://s3.eu-west.bank.example
      roleArn: arn:aws:iam::111122223333:role/keys
    - name: archive-eu
      bucket: bank-settlement-archive-eu
      endpoint: https://s3.eu-central.bank.example
      roleArn: arn:aws:iam::111122223333:role/archive-eu
      objectLock: { mode: Compliance, days: 3653 }
    - name: keys-eu
      bucket: bank-settlement-keys-eu
      endpoint: https://s3.eu-central.bank.example
      roleArn: arn:aws:iam::111122223333:role/keys-eu
    - name: archive-eu-2
      bucket: bank-settlement-archive-eu-2
      endpoint: https://s3.eu-west.bank.example
      roleArn: arn:aws:iam::111122223333:role/archive-eu
      objectLock: { mode: Compliance, days: 3653 }
    - name: keys-eu-2
      bucket: bank-settlement-keys-eu-2
      endpoint: https://s3.eu-west.bank.example
      roleArn: arn:aws:iam::111122223333:role/keys-eu

  checkpoints:
    schedule: "0 */6 * * *"
    retention: 56
    maxAgeSeconds: 28800
    podTemplate:
      serviceAccountName: checkpoints
      nodeSelector: { bank.example/pool: settlement }
      tolerations: *settlement
      priorityClassName: settlement
    destination: { objectStore: checkpoints }

  # The chain says for how long payments are kept: see `genesis.controls`. Personal data of the EU stays in the EU.
  archive:
    destination: { objectStore: archive }
    keyStore: keys
    # In another region, and with an archiver of its own. Either archiver is enough for payments, lookups and audit trails.
    second: { objectStore: archive-2, keyStore: keys-2 }
    zones:
      - name: EU
        serviceAccountName: archiver-eu
        destination: { objectStore: archive-eu }
        keyStore: keys-eu
        second: { objectStore: archive-eu-2, keyStore: keys-eu-2 }
    podTemplate:
      serviceAccountName: archiver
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

  # Limits within which an autoscaler may change `replicas`.
  autoscaling:
    minSeats: 8
    maxSeats: 16

  # The operator's key. It manages validators and cannot move money.
  authority:
    keySecretName: production-operator
  genesis:
    # Payments stay provable for ten years, and their personal data readable for five. No later edit shortens that.
    controls:
      retentionDays: 3653
      personalDataDays: 1827
    # Any two of these keys together can create money, add banks and change who governs. Keep their private keys offline.
    governance:
      threshold: 2
      keys:
        - "312b7c9299c393adba0f590333d03ec894f2c440cc1935fea1af4f6a95291e88"
        - "0d9fc17de3f29efdbb2e82cc34dbe5d072012d8b2b50a5e575af44d382c74780"
        - "e64caa941b6b0b92898be64c0a910eb104c587139213752510ecb94ae8e66039"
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
      - bic: QSWBUS33XXX
        name: Example Bank New York
        key: "735c39e7ab08224e5cb9b9866c5c9bca176755c35fd32ceccf68281ef1dadc34"
        access:
          authorities:
            - name: ca
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIHtMIGgoAMCAQICAQEwBQYDK2VwMBYxFDASBgNVBAMMC05ldyBZb3JrIENBMB4X
                DTI3MDEwNTIwMzExMloXDTM3MDEwMjIwMzExMlowFjEUMBIGA1UEAwwLTmV3IFlv
                cmsgQ0EwKjAFBgMrZXADIQDsHNmm2qXW7g+gSxt4YIG14oWjR9+87waiWIw6kp03
                zqMTMBEwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXADQQAMxlbW/AHbBxTgzuHO2d3z
                PZc6xyVQIdE+OxLg6R0ii37gVcWwFPm+4Q7NEv2yISma0lDi6LuU86v489JP6qAN
                -----END CERTIFICATE-----
          principals:
            - { name: payments, roles: [read, pay], subjects: ["CN=payments,O=Example Bank New York,C=US"] }
      - bic: QSWCSGSGXXX
        name: Example Bank Singapore
        key: "95e7e01539fbf1978553e9ad81cdc701d50555b7459a81e893969564a7d0e5ab"
        access:
          authorities:
            - name: ca
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIHvMIGioAMCAQICAQEwBQYDK2VwMBcxFTATBgNVBAMMDFNpbmdhcG9yZSBDQTAe
                Fw0yNzAxMDUyMDMxMTJaFw0zNzAxMDIyMDMxMTJaMBcxFTATBgNVBAMMDFNpbmdh
                cG9yZSBDQTAqMAUGAytlcAMhAOa+BDsoELTw0XBIHxa+zbsNPuqi3Dz9BjNzUgqL
                sXeSoxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAN3wi0Z9b7TO18K357S7
                4RL9V8VKSO5C3zBxM/7BBijfiV+0uy8iZzjBE36xb8HbKT+pCwXzCn9dEvcozpRo
                6AQ=
                -----END CERTIFICATE-----
          principals:
            - { name: payments, roles: [read, pay], subjects: ["CN=payments,O=Example Bank Singapore,C=SG"] }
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
    # confirmInstant: an instant payment to the account is held until its bank accepts it, and times out otherwise.
    # queue: other payments from the account wait for funds instead of being rejected. The IBAN names it in statements.
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "500000000.00", perPaymentLimit: "50000000.00", perDayLimit: "1000000000.00",
          iban: DE53999000000000001978, confirmInstant: true, queue: true }
      - { institution: QSWDSESSXXX, currency: EUR, balance: "500000000.00", perPaymentLimit: "50000000.00", perDayLimit: "1000000000.00",
          iban: DE48999000000000004978, confirmInstant: true, queue: true }
      - { institution: QSWBUS33XXX, currency: USD, balance: "500000000.00", perPaymentLimit: "50000000.00", perDayLimit: "1000000000.00",
          iban: DE59999000000000002840, confirmInstant: true, queue: true }
      - { institution: QSWCSGSGXXX, currency: USD, balance: "500000000.00", perPaymentLimit: "50000000.00", perDayLimit: "1000000000.00",
          iban: DE25999000000000003840, confirmInstant: true, queue: true }

  # Add `audit: { auditorKey: … }` with the `trail.pub` of your auditor's `swarm audit keys`. Until then the condition
  # AuditSealed is false.
