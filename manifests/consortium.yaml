# Four banks with a quarter of the votes each, so none can manipulate settlement alone. Any one bank may fail. Payments
# private to the EU need both of its banks, and wait while either is down; all others go on. A zone tolerates the loss of a
# bank only if it has four. Omit `zones` and `zone` if you have no such payments.
#
# 1. The other three banks start their own validators (docs/operations/running-a-validator.md) and send the generated
#    public keys to the bank in Frankfurt.
# 2. Frankfurt applies this file, which starts the chain.
# 3. Each other bank gives its validator the genesis document from the ConfigMap consortium-genesis.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: consortium
spec:
  image: registry.bank.example/validator-swarm:0.1.0
  # With 2 the operator can replace a lost seat by itself; with 1 another bank has to help (docs/operations/governance.md).
  replicas: 1
  faultModel: Byzantine
  regions:
    - name: frankfurt
      weight: 12
      zones: [EU]
  placement:
    surviveRegionLoss: true
  disruption:
    allowSettlementPause: true

  # The other banks' validators, as their `GetIdentity` reports them.
  members:
    - id: consortium-stockholm-0
      power: 12
      region: stockholm
      zones: [EU]
      owner: "286e9991abdbaa8d3bfc9fef74b2967433b10aa39e976d60b46706e69326aa0f"
      blsKey: b53f810b25df81fd27e932402e0350d1150747b93808db7830df898a337814e3fab610e055857aa13581893c7d421d26
      peerKey: e93f382f7fb58afef5e5ee215c4aa6408d2102be25831ec85df3d88c65a83ec1
      proofOfPossession: 969bc1f330b9e29bb9942d20817e7db8b589ad609ff54d6d615b234fdab214045141d03c91247763b3a41487cf3fe24c00e17e71a8bc5fa221095c39daccb1714202dd493c05d0647120a50bd1a3154b8327e9fb6ab2c1745de30e5e2c733a8d
      addresses: [/dns4/validator.bank-stockholm.example/tcp/7100]
    - id: consortium-new-york-0
      power: 12
      region: new-york
      owner: "8a614008d261f781e71645e6dd6e4ce9b58ce16fea9e1e5e9fac8ecbf2d24d2a"
      blsKey: b6f9b25612df3018090efc01f3e4ff65bf021f19904cb489dc2196d430ec600be315c4035e00338182d263523c10dcc0
      peerKey: 1e73549b896d2fd1bfc27c24fe4aaf3770fd171518f0cae74a2f3a2274da46ee
      proofOfPossession: a163b4db407785260dff21c66d1e8d256969c522ca8d82ecc62042ea39fb547cd5f3398570470e6e74202dfcf79680420c2cdf522de82ccbfab97fbbd37b727210f7dcf650e28ca7bdfc69f7d55a0c9edb5e3aca34624c1ed5352f9d200aa1cc
      addresses: [/dns4/validator.bank-new-york.example/tcp/7100]
    - id: consortium-singapore-0
      power: 12
      region: singapore
      owner: "bd8280140056524bf209602458aa414f7b977cc3ad9970ad11dc62afb032beb9"
      blsKey: ac1a28ae3bc3604d05c6301dc4f567bd7e97c0853fd34484ff550a30ca459cb93de53d20e880836a3184c52d5a1262af
      peerKey: 2e60f50c04d9041ec5cf6c642c9ece76db9216e01c14d41340e908634f3a6d5c
      proofOfPossession: 808dbd473298b95d988eb20d2bd1f928e2ef2c6d48d775f5b4d25ee73ecca504a4bfbea77ef16ed2c4dab7943740e4b800a15b3d082231a83a10431a07a37add4f9e647d1c4cf9feadcbc7efaa3c400b658e6c1c7491a86344e073ddf207d4ce
      addresses: [/dns4/validator.bank-singapore.example/tcp/7100]

  # The others reach this seat at the Service consortium-frankfurt-0, which always points to the pod that holds the seat.
  # Make the announced name resolve to the Service's address.
  exposure:
    type: LoadBalancer
    announce:
      - seat: consortium-frankfurt-0
        host: validator.bank-frankfurt.example

  # The operator's key acts only for this bank's seat; all other changes need three of the four banks.
  authority:
    seatOwner: "231da2e5f25a339300b81359cf61562c58dec1a0cd8a427a2366b37f011d97e1"
  genesis:
    governance:
      threshold: 3
      keys:
        - "231da2e5f25a339300b81359cf61562c58dec1a0cd8a427a2366b37f011d97e1"
        - "286e9991abdbaa8d3bfc9fef74b2967433b10aa39e976d60b46706e69326aa0f"
        - "8a614008d261f781e71645e6dd6e4ce9b58ce16fea9e1e5e9fac8ecbf2d24d2a"
        - "bd8280140056524bf209602458aa414f7b977cc3ad9970ad11dc62afb032beb9"
    institutions:
      - { bic: QSWADEFFXXX, name: Example Bank Frankfurt, zone: EU, key: "e1a19b6c541a870a77c85e1084288318165841371cc7bbf2f8434949b0510835" }
      - { bic: QSWDSESSXXX, name: Example Bank Stockholm, zone: EU, key: "fa52287e61020c48ccadcd1a93952278b5d3e2060c43002b3dbca2415f010b38" }
      - { bic: QSWBUS33XXX, name: Example Bank New York, key: "81a5572237dedec308d931f71a0f75592586f445b1f7521ee16c02a4d806b98e" }
      - { bic: QSWCSGSGXXX, name: Example Bank Singapore, key: "bbba19f5c58f1742d9b0f231da02c573c1a9ba62d8f85a5dd1cda6030012dd7a" }
    # No `delegate`: it would be one key for all banks. Each names that of its own gateways once the chain runs
    # (docs/operations/governance.md#bundle-single-payments).
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
      - { institution: QSWDSESSXXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
      - { institution: QSWBUS33XXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
      - { institution: QSWCSGSGXXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
