# Four validators for a trial, on any nodes with capacity. If their one region, or a node with two of them, is lost, the
# chain stops. docs/tutorial/first-cluster.md applies this file.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: trial
spec:
  # The operator generates every bank's signing key. Real banks make their own.
  trialKeys: true
  replicas: 4
  regions:
    - { name: main, weight: 4, nodeSelector: { kubernetes.io/os: linux } }
  genesis:
    institutions:
      - { bic: QSWADEFFXXX, name: Trial Bank Frankfurt }
      - { bic: QSWBUS33XXX, name: Trial Bank New York }
      - { bic: QSWCSGSGXXX, name: Trial Bank Singapore }
      - { bic: QSWDSESSXXX, name: Trial Bank Stockholm }
    # The gateways sign single payments up to these amounts in bundles, with a key of their own.
    delegate:
      limits:
        - { currency: EUR, payment: "100000.00", day: "10000000.00" }
        - { currency: USD, payment: "100000.00", day: "10000000.00" }
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "250000000.00" }
      - { institution: QSWADEFFXXX, currency: USD, balance: "100000000.00" }
      - { institution: QSWBUS33XXX, currency: EUR }
      - { institution: QSWBUS33XXX, currency: USD }
      - { institution: QSWCSGSGXXX, currency: EUR }
      - { institution: QSWCSGSGXXX, currency: USD }
      - { institution: QSWDSESSXXX, currency: EUR }
      - { institution: QSWDSESSXXX, currency: USD }
