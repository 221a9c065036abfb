# The cluster of Example Bank Frankfurt. See terms.yaml. Replace names and keys with your own.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: frankfurt
spec:
  image: registry.bank.example/validator-swarm:0.1.0
  site:
    chainName: consortium
    # Signs the card and governs for this bank. Keep its private key outside the cluster.
    owner: "231da2e5f25a339300b81359cf61562c58dec1a0cd8a427a2366b37f011d97e1"
  # With two seats at each of its banks, the EU zone settles while one restarts.
  replicas: 2
  regions:
    - name: eu-central
      weight: 12
      zones: [EU]
  # Other sites reach each seat at the address of its Service (docs/operations/site-networks.md).
  exposure:
    type: LoadBalancer
  gateway:
    replicas: 1
  genesis:
    # Only this bank: its gateway holds no other key.
    institutions:
      - bic: QSWADEFFXXX
        name: Example Bank Frankfurt
        zone: EU
        key: "e1a19b6c541a870a77c85e1084288318165841371cc7bbf2f8434949b0510835"
