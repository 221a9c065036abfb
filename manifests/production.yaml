# Eight validators of equal power in six regions of one cluster. Settlement continues while a validator restarts, and any
# region may fail. That includes payments private to the EU: a residency zone needs four regions to tolerate the loss of one.
#
# Replace names, keys, buckets and addresses with your own. docs/operations/operator.md lists the required Secrets.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: production
spec:
  # Pinned, so that an upgrade of the operator changes nothing here. When you change this line, all seats are upgraded.
  image: registry.bank.example/validator-swarm:0.1.0
  imagePullSecrets:
    - name: registry
  replicas: 8
  faultModel: Byzantine
  # Seats go to the regions in turn, so the first two have two each.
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
  resources:
    requests: { cpu: "2" }
  podTemplate:
    priorityClassName: settlement

  gateway:
    replicas: 3
    service:
      type: LoadBalancer
    resources:
      requests: { cpu: 500m, memory: 512Mi }
      limits: { memory: 1Gi }
    # They serve banks of the EU, so the operator runs them only in its four regions, spread over zones and nodes.
    nodeSelector: { bank.example/pool: settlement }
    tolerations: *settlement
    tls:
      secretName: gateway-server

  # A new release runs beside the old one until it has computed the same results. For a day you can roll it back.
  rollout:
    strategy: BlueGreen

  # Checkpoints cannot be deleted for 35 days, even with the bucket's credentials.
  checkpoints:
    schedule: "0 */6 * * *"
    retention: 56
    maxAgeSeconds: 28800
    nodeSelector: { bank.example/pool: settlement }
    tolerations: *settlement
    destination:
      s3:
        bucket: bank-settlement-checkpoints
        prefix: production/
        region: eu-central-1
        credentialsSecret: checkpoint-store
        objectLock: { mode: Compliance, days: 35 }

  # Payments stay provable for ten years, and their personal data readable for five. That of the EU stays in the EU.
  archive:
    retentionDays: 3653
    personalData: { retentionDays: 1827 }
    destination:
      s3:
        bucket: bank-settlement-archive
        region: us-east-1
        credentialsSecret: archive-store
        objectLock: { mode: Compliance, days: 3653 }
    keys: { bucket: bank-settlement-keys, region: us-east-1, credentialsSecret: archive-keys }
    zones:
      - name: EU
        destination:
          s3:
            bucket: bank-settlement-archive-eu
            region: eu-central-1
            credentialsSecret: archive-store-eu
            objectLock: { mode: Compliance, days: 3653 }
        keys: { bucket: bank-settlement-keys-eu, region: eu-central-1, credentialsSecret: archive-keys-eu }
    resources:
      requests: { cpu: 500m, memory: 512Mi }
      limits: { memory: 1Gi }
    nodeSelector: { bank.example/pool: settlement }
    tolerations: *settlement
  monitoring:
    prometheus:
      url: http://prometheus.monitoring.svc:9090
    tracing:
      endpoint: http://otel-collector.monitoring.svc:4318

  # Limits within which manifests/autoscaling.yaml may change `replicas`.
  autoscaling:
    minSeats: 8
    maxSeats: 16

  # The operator's key. It manages validators and cannot move money.
  authority:
    keySecretName: production-operator
  genesis:
    # Any two of these keys together can create money, add banks and change who governs. Keep their private keys offline.
    governance:
      threshold: 2
      keys:
        - "312b7c9299c393adba0f590333d03ec894f2c440cc1935fea1af4f6a95291e88"
        - "0d9fc17de3f29efdbb2e82cc34dbe5d072012d8b2b50a5e575af44d382c74780"
        - "e64caa941b6b0b92898be64c0a910eb104c587139213752510ecb94ae8e66039"
    # A client that presents a certificate with this subject can send payments for the institution. The authorities that
    # may issue it are in `clients-ca.crt`, in the same Secret as the institutions' keys.
    institutions:
      - bic: QSWADEFFXXX
        name: Example Bank Frankfurt
        zone: EU
        key: "a962452ace820509ccce7446b0eee6d107329eb8c7fc39fcdf136aa6d5a525b4"
        certificateSubject: CN=payments,O=Example Bank Frankfurt,C=DE
      - bic: QSWDSESSXXX
        name: Example Bank Stockholm
        zone: EU
        key: "cc3fb923e33efffb7c6fbcc598eed353a65047e5419b05cd6c92ae0c7922718a"
        certificateSubject: CN=payments,O=Example Bank Stockholm,C=SE
      - bic: QSWBUS33XXX
        name: Example Bank New York
        key: "735c39e7ab08224e5cb9b9866c5c9bca176755c35fd32ceccf68281ef1dadc34"
        certificateSubject: CN=payments,O=Example Bank New York,C=US
      - bic: QSWCSGSGXXX
        name: Example Bank Singapore
        key: "95e7e01539fbf1978553e9ad81cdc701d50555b7459a81e893969564a7d0e5ab"
        certificateSubject: CN=payments,O=Example Bank Singapore,C=SG
    # The gateways' own key, `delegate.hex` in that Secret. It signs single payments in bundles, which `capacity` relies on.
    # Beyond these limits the bank's key signs each payment, at several times the cost, so `day` equals the accounts'
    # `dayLimit`. Raise both together: at a quarter of `capacity`, they last a bank's day only if payments average 46.00.
    # Each bank can change or revoke its limits later (docs/operations/governance.md#bundle-single-payments).
    delegate:
      key: "fbc391998ee6cf6b1bdbc890f2d11be8c12ff06945b1297112401a7d8365f219"
      limits:
        - { currency: EUR, payment: "100000.00", day: "1000000000.00" }
        - { currency: USD, payment: "100000.00", day: "1000000000.00" }
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "500000000.00", paymentLimit: "50000000.00", dayLimit: "1000000000.00" }
      - { institution: QSWDSESSXXX, currency: EUR, balance: "500000000.00", paymentLimit: "50000000.00", dayLimit: "1000000000.00" }
      - { institution: QSWBUS33XXX, currency: USD, balance: "500000000.00", paymentLimit: "50000000.00", dayLimit: "1000000000.00" }
      - { institution: QSWCSGSGXXX, currency: USD, balance: "500000000.00", paymentLimit: "50000000.00", dayLimit: "1000000000.00" }
