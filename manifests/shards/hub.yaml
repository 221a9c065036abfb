# A hub that governs four banks, which pay in the shards p1 and p2. Its gateway serves them all.
# In a cluster, give each bank its own public `key`, and `access` as in ../production.yaml, without which nobody can call
# for it. For a trial, `trialKeys: true` provides both.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: hub
spec:
  replicas: 4
  regions:
    - { name: here, weight: 4 }
  genesis:
    institutions:
      - { bic: QSWADEFFXXX, name: Sample Bank Frankfurt, home: p1 }
      - { bic: QSWBUS33XXX, name: Sample Bank New York, home: p2 }
      - { bic: QSWCSGSGXXX, name: Sample Bank Singapore, home: p2 }
      - { bic: QSWDSESSXXX, name: Sample Bank Stockholm, home: p1 }
    delegate:
      decides: true
      limits:
        - { currency: EUR, payment: "100000.00", day: "10000000.00" }
    # The balances go to the banks' homes once the links are open.
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "250000000.00" }
      - { institution: QSWBUS33XXX, currency: EUR, balance: "100000000.00" }
      - { institution: QSWCSGSGXXX, currency: EUR, balance: "100000000.00" }
      - { institution: QSWDSESSXXX, currency: EUR, balance: "150000000.00" }
    # Governance opens the links, and governs the shards too. This key is for trials only: its seed is 09, 32 times.
    governance:
      threshold: 1
      keys: [fd1724385aa0c75b64fb78cd602fa1d991fdebf76b13c58ed702eac835e9f618]
      # With a key of your own, enter what `swarm key prove FILE --chain hub` prints.
      proofs: [hub.fd1724385aa0c75b64fb78cd602fa1d991fdebf76b13c58ed702eac835e9f618.4102444800000.oo2Yi5O9YAXNzjz3tAiroAz57XxRhlPOT_RgIQJMKKx79tPL0iX2oAW39KmpD_xgl1s_3AfdSKHkvu6sl492Aw]
  gateway:
    replicas: 1
  archive:
    destination: { pvc: {} }
    intervalSeconds: 10
    auditGigabytes: 3
