# Writes the quickstart's bookings to PostgreSQL (docs/integration/exports.md). The Secrets are CloudNativePG's.
apiVersion: validatorswarm.io/v1alpha1
kind: SwarmExport
metadata:
  name: books
spec:
  swarm: quickstart
  postgres: { schema: swarm }
  credentialsSecret: books-app
  caSecret: books-ca
