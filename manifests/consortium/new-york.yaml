# The cluster of Example Bank New York. See terms.yaml. Replace names and keys with your own.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: new-york
spec:
  image: registry.bank.example/validator-swarm:0.1.0
  site:
    chainName: consortium
    # Signs the card and governs for this bank. Keep its private key outside the cluster.
    owner: "8a614008d261f781e71645e6dd6e4ce9b58ce16fea9e1e5e9fac8ecbf2d24d2a"
  replicas: 1
  regions:
    - name: us-east
      weight: 12
  # Other sites reach each seat at the address of its Service (docs/operations/site-networks.md).
  exposure:
    type: LoadBalancer
  gateway:
    replicas: 1
  genesis:
    # Only this bank: its gateway holds no other key.
    institutions:
      - bic: QSWBUS33XXX
        name: Example Bank New York
        key: "81a5572237dedec308d931f71a0f75592586f445b1f7521ee16c02a4d806b98e"
