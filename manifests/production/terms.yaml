# One company with a cluster in each of six regions, and eight validators of equal power. Settlement continues while a
# validator restarts, and any cluster may fail. That includes payments private to the EU, whose zone has four regions.
#
# This is no Kubernetes object. With kube contexts that are named like the manifests (docs/operations/sites.md):
#
#   swarm site found terms.yaml --context dublin,frankfurt,milan,mumbai,stockholm,virginia --sign owner.hex > genesis.json
chainName: production
faultModel: Byzantine
surviveRegionLoss: true
# What the banks share. It equals `capacity` of every site (docs/operations/sizing.md#shares).
paymentsPerDay: 86400000
consensus:
  coverage:
    # Every quorum has two regions of the EU anyway. Requiring one would pause settlement while its only seat restarts.
    requiredRegions: { us-east: 1, ap-south: 1 }
# Any two of these keys together can create money, add banks and change who governs. Keep their private keys offline.
# The keys are placeholders. Enter your own, and under `proofs` what `swarm key prove FILE --chain NAME` prints for each.
governance:
  threshold: 2
  keys:
    - "312b7c9299c393adba0f590333d03ec894f2c440cc1935fea1af4f6a95291e88"
    - "0d9fc17de3f29efdbb2e82cc34dbe5d072012d8b2b50a5e575af44d382c74780"
    - "e64caa941b6b0b92898be64c0a910eb104c587139213752510ecb94ae8e66039"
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
