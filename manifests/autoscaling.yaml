# Autoscalers for manifests/production/frankfurt.yaml. They need a Prometheus adapter configured with
# tools/monitoring/prometheus-adapter.yaml. Scale gateways first: they parse, validate and sign, so more gateways accept
# more files. The operator does not override their replica count.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: frankfurt-gateway
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: frankfurt-gateway }
  minReplicas: 3
  maxReplicas: 12
  metrics:
    # Files that a gateway is receiving and judging: each takes 32 at once, so 16 leave room for a peak.
    - type: External
      external:
        metric: { name: gateway_files_in_flight }
        target: { type: AverageValue, averageValue: "16" }
    # Files that wait for their block: each gateway has 20,000 places for them.
    - type: External
      external:
        metric: { name: gateway_files_waiting }
        target: { type: AverageValue, averageValue: 10k }
---
# Seats, within the limits of `spec.autoscaling`. Every seat votes on every block, so more seats survive more failures but
# do not settle payments faster. A second seat only shares the work of checking and holding this site's submissions.
# Therefore scale them slowly, on a queue that lasts: each step is a change of the validator set.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: frankfurt-seats
spec:
  scaleTargetRef: { apiVersion: validatorswarm.io/v1alpha1, kind: ValidatorSwarm, name: frankfurt }
  minReplicas: 1
  maxReplicas: 2
  metrics:
    - type: External
      external:
        metric: { name: ingress_queue_payments }
        # One seat per 10,000 waiting payments. The type Value would add seats for ever, because they do not lower this metric.
        target: { type: AverageValue, averageValue: 10k } # as the server stores it, or every apply would report a change
  behavior:
    scaleUp: { stabilizationWindowSeconds: 3600, policies: [{ type: Pods, value: 4, periodSeconds: 1800 }] }
    scaleDown: { stabilizationWindowSeconds: 3600, policies: [{ type: Pods, value: 4, periodSeconds: 1800 }] }
