# The cluster of Example Bank Stockholm. See terms.yaml. Replace names and keys with your own.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: stockholm
spec:
  image: registry.bank.example/validator-swarm:0.1.0
  site:
    chainName: consortium
    # Signs the card and governs for this bank. Keep its private key outside the cluster.
    owner: "286e9991abdbaa8d3bfc9fef74b2967433b10aa39e976d60b46706e69326aa0f"
  # With two seats at each of its banks, the EU zone settles while one restarts.
  replicas: 2
  regions:
    - name: eu-north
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
      - bic: QSWDSESSXXX
        name: Example Bank Stockholm
        zone: EU
        key: "fa52287e61020c48ccadcd1a93952278b5d3e2060c43002b3dbca2415f010b38"
