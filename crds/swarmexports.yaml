# Made by `npm run generate` from operator/api/.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: swarmexports.validatorswarm.io
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
spec:
  group: validatorswarm.io
  scope: Namespaced
  names:
    kind: SwarmExport
    listKind: SwarmExportList
    plural: swarmexports
    singular: swarmexport
    shortNames:
      - swex
    categories:
      - swarms
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Swarm
          type: string
          jsonPath: .spec.swarm
          description: Swarm beside which it runs.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether it does its work.
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciling")].reason
          description: Why it is ready or not, in a word.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: When the object was created.
        - name: Image
          type: string
          jsonPath: .status.image
          description: Image to run.
          priority: 1
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciling")].message
          description: Why it is ready or not.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: Desired state.
              type: object
              required:
                - swarm
              properties:
                swarm:
                  description: Name of the ValidatorSwarm, in the same namespace.
                  type: string
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                      message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                image:
                  description: "Container image. Default: `status.image`, which begins as the operator's `--extensions-image`; an upgrade of the operator does not change it."
                  type: string
                  maxLength: 512
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-zA-Z0-9][a-zA-Z0-9._:/-]*(@sha256:[0-9a-f]{64})?$')
                      message: Must be an image reference such as registry.example.org/validator@sha256:… with a digest of 64 hexadecimal digits.
                postgres:
                  description: Writes to the PostgreSQL database of the Secret's `uri`.
                  type: object
                  properties:
                    schema:
                      description: "Schema for the tables and views. It is created if it does not exist. Default: `swarm`."
                      type: string
                      default: swarm
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z_][a-z0-9_]*$')
                          message: Must be lower-case letters, digits and underscores.
                    tls:
                      description: "Whether to use TLS, with a verified certificate and host name. Default: `true`."
                      type: boolean
                      default: true
                kafka:
                  description: Writes to a Kafka topic.
                  type: object
                  required:
                    - brokers
                    - topic
                  properties:
                    brokers:
                      description: Bootstrap brokers, `HOST:PORT`.
                      type: array
                      minItems: 1
                      maxItems: 8
                      items:
                        type: string
                        maxLength: 259
                        x-kubernetes-validations:
                          - rule: self.matches('^([A-Za-z0-9.-]+|\\[[0-9a-f:]+\\]):[0-9]{1,5}$')
                            message: Must be HOST:PORT.
                      x-kubernetes-list-type: set
                    topic:
                      description: Topic of the bookings. It is also the transactional id, and the prefix of the exporter's own topics.
                      type: string
                      maxLength: 200
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9._-]+$')
                          message: Must be letters, digits, dots, dashes and underscores.
                    sasl:
                      description: "SASL mechanism. Default: none."
                      type: string
                      enum:
                        - PLAIN
                        - SCRAM-SHA-256
                        - SCRAM-SHA-512
                    tls:
                      description: "Whether to use TLS, with a verified certificate and host name. Default: `true`."
                      type: boolean
                      default: true
                fabric:
                  description: Submits block ranges to chaincode on a Hyperledger Fabric channel.
                  type: object
                  required:
                    - peers
                    - channel
                    - mspId
                  properties:
                    peers:
                      description: The organization's peers that serve Fabric's gateway service, `HOST:PORT`. One is used until it fails.
                      type: array
                      minItems: 1
                      maxItems: 8
                      items:
                        type: string
                        maxLength: 259
                        x-kubernetes-validations:
                          - rule: self.matches('^([A-Za-z0-9.-]+|\\[[0-9a-f:]+\\]):[0-9]{1,5}$')
                            message: Must be HOST:PORT.
                      x-kubernetes-list-type: set
                    channel:
                      description: The channel.
                      type: string
                      maxLength: 249
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z][a-z0-9.-]*$')
                          message: Must be the name of a channel.
                    chaincode:
                      description: "Name under which the channel's members approved the chaincode. Default: `validator-swarm`."
                      type: string
                      default: validator-swarm
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9_-]*$')
                          message: Must be the name of a chaincode.
                    mspId:
                      description: Membership service provider of the exporter's identity.
                      type: string
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9.-]+$')
                          message: Must be the id of an MSP.
                    serverName:
                      description: "Host name in the certificates of all peers. Default: each peer's host."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    tls:
                      description: "Whether to use TLS, with a verified certificate and host name. Default: `true`."
                      type: boolean
                      default: true
                credentialsSecret:
                  description: "Secret with the sink's credentials. PostgreSQL: `uri`. Kafka with SASL: `username` and `password`. Fabric: `identity.crt` and `identity.key`. Mutual TLS: `tls.crt` and `tls.key`. Secrets of CloudNativePG and Strimzi fit."
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                      message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                caSecret:
                  description: "Secret with the authority of the sink's certificate under `ca.crt`. Default: that key of `credentialsSecret`, otherwise the swarm's `outgoing.trustedAuthorities` and the public authorities."
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                      message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                startFromBalances:
                  description: If true, an empty sink begins with the present balances instead of block 1, and never gets the earlier bookings. It has no effect on other sinks.
                  type: boolean
                restoredChainId:
                  description: A restored swarm exports only if this is its chain id. Bookings above the restored height are then reversed, and the sink refuses the earlier chain. Never set it in a rehearsal that names a live sink.
                  type: string
                  maxLength: 64
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9a-f]{64}$')
                      message: Must be a chain id.
                podTemplate:
                  description: Pod of the exporter.
                  type: object
                  default: {}
                  properties:
                    labels:
                      description: Labels of the pods, which override those of `inheritedMetadata`.
                      type: object
                      default: {}
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$')
                            message: "Must be the value of a label: at most 63 letters, digits, dots, dashes and underscores."
                    annotations:
                      description: Annotations of the pods, of those that the installation allows.
                      type: object
                      default: {}
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 16384
                    resources:
                      description: "Requests and limits of the pods' own container. Default: requests as in docs/operations/sizing.md."
                      type: object
                      default: {}
                      properties:
                        requests:
                          description: Resources that the scheduler reserves.
                          type: object
                          default: {}
                          properties:
                            cpu:
                              description: CPU cores, such as 500m or 2.
                              x-kubernetes-int-or-string: true
                              anyOf:
                                - type: integer
                                - type: string
                              pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                              minimum: 0
                              maximum: 999999999999999
                            memory:
                              description: Memory in bytes, such as 2Gi.
                              x-kubernetes-int-or-string: true
                              anyOf:
                                - type: integer
                                - type: string
                              pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                              minimum: 0
                              maximum: 999999999999999
                        limits:
                          description: "Resources that the container may not exceed. Default: no limit."
                          type: object
                          default: {}
                          properties:
                            cpu:
                              description: CPU cores, such as 500m or 2.
                              x-kubernetes-int-or-string: true
                              anyOf:
                                - type: integer
                                - type: string
                              pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                              minimum: 0
                              maximum: 999999999999999
                            memory:
                              description: Memory in bytes, such as 2Gi.
                              x-kubernetes-int-or-string: true
                              anyOf:
                                - type: integer
                                - type: string
                              pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                              minimum: 0
                              maximum: 999999999999999
                    nodeSelector:
                      description: Labels of the nodes on which the pods may run.
                      type: object
                      default: {}
                      maxProperties: 16
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$')
                            message: "Must be the value of a label: at most 63 letters, digits, dots, dashes and underscores."
                    affinity:
                      description: Kubernetes Affinity of the pods.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    tolerations:
                      description: Taints that the pods tolerate.
                      type: array
                      default: []
                      maxItems: 16
                      items:
                        type: object
                        properties:
                          key:
                            description: "Taint key. Default: every key."
                            type: string
                            maxLength: 317
                            x-kubernetes-validations:
                              - rule: self.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$')
                                message: Must be the key of a label, such as topology.kubernetes.io/zone.
                          operator:
                            description: "How `value` is compared. Default: `Equal`."
                            type: string
                            enum:
                              - Exists
                              - Equal
                          value:
                            description: Taint value, for Equal.
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches('^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$')
                                message: "Must be the value of a label: at most 63 letters, digits, dots, dashes and underscores."
                          effect:
                            description: "Taint effect. Default: every effect."
                            type: string
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                          tolerationSeconds:
                            description: "How long a pod may stay on a node tainted NoExecute, seconds. Default: forever."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 86400
                      x-kubernetes-list-type: atomic
                    topologySpreadConstraints:
                      description: How the pods are spread.
                      type: array
                      maxItems: 8
                      items:
                        type: object
                        required:
                          - topologyKey
                        properties:
                          topologyKey:
                            description: Node label by which the pods are spread.
                            type: string
                            maxLength: 317
                            x-kubernetes-validations:
                              - rule: self.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$')
                                message: Must be the key of a label, such as topology.kubernetes.io/zone.
                          maxSkew:
                            description: "By how many pods one value of the label may exceed another. Default: `1`."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100
                          whenUnsatisfiable:
                            description: "What happens to a pod that would exceed `maxSkew`. Default: `ScheduleAnyway`."
                            type: string
                            enum:
                              - ScheduleAnyway
                              - DoNotSchedule
                          labelSelector:
                            description: "Which pods are counted. Default: those of the same component."
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - topologyKey
                    priorityClassName:
                      description: "PriorityClass of the pods. Default: none."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    serviceAccountName:
                      description: "ServiceAccount of the pods, not with `sidecars`. They get no token for the API server. Default: `default`."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    terminationGracePeriodSeconds:
                      description: "How long a pod may take to stop, seconds. Default: 30; 10 for a checkpoint's."
                      type: integer
                      format: int32
                      minimum: 5
                      maximum: 600
                    imagePullPolicy:
                      description: "When images are pulled. Default: `IfNotPresent`."
                      type: string
                      enum:
                        - IfNotPresent
                        - Always
                        - Never
                      default: IfNotPresent
                    volumes:
                      description: "Volumes for `sidecars`. Default: none."
                      type: array
                      maxItems: 8
                      items:
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: Name of the volume.
                            type: string
                            pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                            maxLength: 55
                          configMap:
                            description: Files from a ConfigMap.
                            type: object
                            required:
                              - name
                            properties:
                              name:
                                description: Name of the ConfigMap.
                                type: string
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                                    message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                          emptyDir:
                            description: An empty folder that is deleted with the pod.
                            type: object
                            properties:
                              sizeLimit:
                                description: "Maximum size of the volume, such as 1Gi. Default: no limit."
                                x-kubernetes-int-or-string: true
                                anyOf:
                                  - type: integer
                                  - type: string
                                pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                                minimum: 0
                                maximum: 999999999999999
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    sidecars:
                      description: "Native sidecars, with the restrictions of the pods' own container. They see neither its files nor its processes. The devnet does not run them. Default: none."
                      type: array
                      maxItems: 4
                      items:
                        type: object
                        required:
                          - name
                          - image
                        properties:
                          name:
                            description: Name of the container.
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$') && self != 'exporter'
                                message: "Must be lower-case letters, digits and dashes, and not exporter: that is the operator's."
                          image:
                            description: Image of the container, from a repository that the installation allows.
                            type: string
                            maxLength: 512
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-zA-Z0-9][a-zA-Z0-9._:/-]*(@sha256:[0-9a-f]{64})?$')
                                message: Must be an image reference such as registry.example.org/validator@sha256:… with a digest of 64 hexadecimal digits.
                          command:
                            description: Command that replaces the image's entrypoint.
                            type: array
                            maxItems: 64
                            items:
                              type: string
                              maxLength: 1024
                            x-kubernetes-list-type: atomic
                          args:
                            description: Arguments of the command.
                            type: array
                            maxItems: 64
                            items:
                              type: string
                              maxLength: 1024
                            x-kubernetes-list-type: atomic
                          env:
                            description: Environment of the container.
                            type: array
                            maxItems: 32
                            items:
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: Name of the variable.
                                  type: string
                                  maxLength: 128
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[A-Za-z_][A-Za-z0-9_]*$')
                                      message: "Must be the name of an environment variable: letters, digits and underscores."
                                value:
                                  description: Value of the variable.
                                  type: string
                                  maxLength: 4096
                                valueFrom:
                                  description: Where the value comes from, instead of `value`. Secrets are not allowed, because users who may edit a swarm need not be allowed to read them.
                                  type: object
                                  properties:
                                    fieldRef:
                                      description: A field of the pod.
                                      type: object
                                      required:
                                        - fieldPath
                                      properties:
                                        fieldPath:
                                          description: Path of the field, such as `spec.nodeName`.
                                          type: string
                                          maxLength: 512
                                    configMapKeyRef:
                                      description: A key of a ConfigMap.
                                      type: object
                                      required:
                                        - name
                                        - key
                                      properties:
                                        name:
                                          description: Name of the ConfigMap.
                                          type: string
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                                        key:
                                          description: Key in the ConfigMap.
                                          type: string
                                          maxLength: 253
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - name
                          resources:
                            description: "Requests and limits. Default: it requests 10m and 32Mi."
                            type: object
                            properties:
                              requests:
                                description: Resources that the scheduler reserves.
                                type: object
                                properties:
                                  cpu:
                                    description: CPU cores, such as 500m or 2.
                                    x-kubernetes-int-or-string: true
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                                    minimum: 0
                                    maximum: 999999999999999
                                  memory:
                                    description: Memory in bytes, such as 2Gi.
                                    x-kubernetes-int-or-string: true
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                                    minimum: 0
                                    maximum: 999999999999999
                              limits:
                                description: "Resources that the container may not exceed. Default: no limit."
                                type: object
                                properties:
                                  cpu:
                                    description: CPU cores, such as 500m or 2.
                                    x-kubernetes-int-or-string: true
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                                    minimum: 0
                                    maximum: 999999999999999
                                  memory:
                                    description: Memory in bytes, such as 2Gi.
                                    x-kubernetes-int-or-string: true
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    pattern: ^([0-9]{1,15}|[0-9]{1,6}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$
                                    minimum: 0
                                    maximum: 999999999999999
                          volumeMounts:
                            description: Volumes that the container sees.
                            type: array
                            maxItems: 8
                            items:
                              type: object
                              required:
                                - name
                                - mountPath
                              properties:
                                name:
                                  description: Name of one of `volumes`.
                                  type: string
                                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                                  maxLength: 55
                                mountPath:
                                  description: Path of the volume in the container.
                                  type: string
                                  maxLength: 512
                                  x-kubernetes-validations:
                                    - rule: self.matches('^\\/[^:]*$')
                                      message: Must be an absolute path.
                                readOnly:
                                  description: "Whether the container can only read the volume. Default: `false`."
                                  type: boolean
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - mountPath
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
              x-kubernetes-validations:
                - rule: "[has(self.postgres), has(self.kafka), has(self.fabric)].exists_one(set, set)"
                  message: Set exactly one of postgres, kafka and fabric.
                - rule: has(self.credentialsSecret) || (has(self.kafka) && !has(self.kafka.sasl))
                  message: Name the Secret with the sink's credentials. Only Kafka without SASL needs none.
                  fieldPath: .credentialsSecret
                - rule: "!has(self.podTemplate.resources.requests.cpu) || !has(self.podTemplate.resources.limits.cpu) || !isQuantity(string(self.podTemplate.resources.requests.cpu)) || !isQuantity(string(self.podTemplate.resources.limits.cpu)) || quantity(string(self.podTemplate.resources.requests.cpu)).compareTo(quantity(string(self.podTemplate.resources.limits.cpu))) <= 0"
                  message: The request is above the limit. Lower it, or raise podTemplate.resources.limits.cpu.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise podTemplate.resources.limits.cpu.'.format([string(self.podTemplate.resources.requests.cpu), string(self.podTemplate.resources.limits.cpu)])"
                  fieldPath: .podTemplate.resources.requests.cpu
                - rule: "!has(self.podTemplate.resources.requests.memory) || !has(self.podTemplate.resources.limits.memory) || !isQuantity(string(self.podTemplate.resources.requests.memory)) || !isQuantity(string(self.podTemplate.resources.limits.memory)) || quantity(string(self.podTemplate.resources.requests.memory)).compareTo(quantity(string(self.podTemplate.resources.limits.memory))) <= 0"
                  message: The request is above the limit. Lower it, or raise podTemplate.resources.limits.memory.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise podTemplate.resources.limits.memory.'.format([string(self.podTemplate.resources.requests.memory), string(self.podTemplate.resources.limits.memory)])"
                  fieldPath: .podTemplate.resources.requests.memory
                - rule: "self.podTemplate.tolerations.all(t, has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key))"
                  message: A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.
                  fieldPath: .podTemplate.tolerations
                - rule: self.podTemplate.tolerations.all(t, !has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute'))
                  message: tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.
                  fieldPath: .podTemplate.tolerations
                - rule: "!has(self.podTemplate.volumes) || self.podTemplate.volumes.all(v, has(v.configMap) != has(v.emptyDir))"
                  message: Each volume needs exactly one of configMap and emptyDir. Remove or add one.
                  fieldPath: .podTemplate.volumes
                - rule: "!has(self.podTemplate.sidecars) || self.podTemplate.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, has(self.podTemplate.volumes) && self.podTemplate.volumes.exists(v, v.name == m.name)))"
                  message: A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.
                  fieldPath: .podTemplate.sidecars
                - rule: "!has(self.podTemplate.serviceAccountName) || !has(self.podTemplate.sidecars) || size(self.podTemplate.sidecars) == 0"
                  message: Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.
                  fieldPath: .podTemplate.serviceAccountName
                - rule: self.swarm == oldSelf.swarm
                  message: This cannot change. Create another object for the other swarm.
                  reason: FieldValueForbidden
                  fieldPath: .swarm
            status:
              description: State of the program, as the operator last saw it.
              type: object
              properties:
                observedGeneration:
                  description: "Generation of the spec that this describes. Default: `0`."
                  type: integer
                  default: 0
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  description: "Ready: The exporter runs, and the sink is less than 15 minutes behind. Absent while the swarm hibernates. Reconciling: What the spec asks for does not run yet, and the operator works on it. Stalled: What the spec asks for cannot run until a person acts. Absent otherwise."
                  type: array
                  default: []
                  maxItems: 3
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - observedGeneration
                      - lastTransitionTime
                    properties:
                      type:
                        description: Name of the condition.
                        type: string
                        enum:
                          - Ready
                          - Reconciling
                          - Stalled
                      status:
                        description: Whether the condition holds.
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        description: Why the condition has this status, one word in CamelCase.
                        type: string
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        minLength: 1
                        maxLength: 1024
                      message:
                        description: What happened and, if needed, what to do next.
                        type: string
                        maxLength: 32768
                      observedGeneration:
                        description: Generation of the spec that the condition describes.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      lastTransitionTime:
                        description: When `status` last changed.
                        type: string
                        format: date-time
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                image:
                  description: Image to run. Only `spec.image` changes it.
                  type: string
                  maxLength: 512
                state:
                  description: "Behind: by more than 15 minutes. Stopped: the exporter cannot go on, and retries."
                  type: string
                  enum:
                    - Current
                    - Behind
                    - Stopped
                    - Hibernating
                    - Unknown
                height:
                  description: Last block in the sink of a stopped export, if known.
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 9007199254740991
              default:
                observedGeneration: 0
                conditions:
                  - type: Reconciling
                    status: "True"
                    reason: AwaitingOperator
                    message: No operator has seen this object yet.
                    observedGeneration: 0
                    lastTransitionTime: "1970-01-01T00:00:00Z"
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
              message: metadata.name must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
          description: Writes every booking of a swarm to PostgreSQL, Kafka or Hyperledger Fabric, exactly once.
