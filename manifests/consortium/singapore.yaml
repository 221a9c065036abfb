# The cluster of Example Bank Singapore. See terms.yaml. Replace names and keys with your own.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: singapore
spec:
  image: registry.bank.example/validator-swarm:0.1.0
  site:
    chainName: consortium
    # Signs the card and governs for this bank. Keep its private key outside the cluster.
    owner: "bd8280140056524bf209602458aa414f7b977cc3ad9970ad11dc62afb032beb9"
  replicas: 1
  regions:
    - name: ap-south
      weight: 12
  # Other sites reach each seat at the address of its Service (docs/operations/site-networks.md).
  exposure:
    type: LoadBalancer
  gateway:
    replicas: 1
  genesis:
    # Only this bank: its gateway holds no other key.
    institutions:
      - bic: QSWCSGSGXXX
        name: Example Bank Singapore
        key: "bbba19f5c58f1742d9b0f231da02c573c1a9ba62d8f85a5dd1cda6030012dd7a"
