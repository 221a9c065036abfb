# Made by `npm run generate` from operator/api/.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nettingagents.validatorswarm.io
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
spec:
  group: validatorswarm.io
  scope: Namespaced
  names:
    kind: NettingAgent
    listKind: NettingAgentList
    plural: nettingagents
    singular: nettingagent
    shortNames:
      - swna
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
        - name: Group
          type: string
          jsonPath: .spec.group
          description: Netting group that it serves.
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
                - group
                - keySecret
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
                group:
                  description: Name of the group on the chain.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                      message: Must be the name of a netting group.
                keySecret:
                  description: Secret with the agent's key under `agent.key`.
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                      message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                provingKeysClaim:
                  description: "PersistentVolumeClaim with the keys of the group's ceremony. The image must contain the prover. Default: every member must co-sign each cycle."
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                      message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                cycleSeconds:
                  description: "Time from one cycle's settlement to the next cut-off, seconds. Default: `10`."
                  type: integer
                  default: 10
                  format: int32
                  minimum: 1
                  maximum: 86400
                coSignSeconds:
                  description: "Wait for a member's signature before the agent proves the cycle instead, seconds. Default: `10`."
                  type: integer
                  default: 10
                  format: int32
                  minimum: 1
                  maximum: 3600
                retentionDays:
                  description: "How long settled cycles are kept for the auditor and for writers that lost their volume. It should exceed the duplicate window. Default: `35`."
                  type: integer
                  default: 35
                  format: int32
                  minimum: 1
                  maximum: 3660
                port:
                  description: "Port of the agent and its Service. Metrics use 7102. Default: `7103`."
                  type: integer
                  default: 7103
                  format: int32
                  minimum: 1024
                  maximum: 65535
                serviceType:
                  description: "Type of the Service. A proxy must pass TLS through. Default: `ClusterIP`."
                  type: string
                  enum:
                    - ClusterIP
                    - NodePort
                    - LoadBalancer
                  default: ClusterIP
                serviceAnnotations:
                  description: Annotations of the Service.
                  type: object
                  default: {}
                  maxProperties: 32
                  additionalProperties:
                    type: string
                    maxLength: 16384
                storage:
                  description: The agent's volume.
                  type: object
                  default: {}
                  properties:
                    size:
                      description: "Size of the volume. It cannot shrink. Default: `50Gi`."
                      type: string
                      default: 50Gi
                      maxLength: 15
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$') && quantity(self).compareTo(quantity('1Gi')) >= 0
                          message: Must be a quantity of at least 1Gi, such as 20Gi.
                    storageClassName:
                      description: "StorageClass of a new volume. Default: the cluster's default class."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    retainPolicy:
                      description: "What happens to the volume when this object is deleted. The group's next agent in this swarm continues with a retained one. Default: `Retain`."
                      type: string
                      enum:
                        - Retain
                        - Delete
                      default: Retain
                podTemplate:
                  description: Pod of the agent and its prover.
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
                              - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$') && self != 'netting'
                                message: "Must be lower-case letters, digits and dashes, and not netting: that is the operator's."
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
                - rule: self.group == oldSelf.group
                  message: "This cannot change: the volume holds one group's cycles. Create another NettingAgent."
                  reason: FieldValueForbidden
                  fieldPath: .group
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
                  description: "Ready: The agent runs and answers. Its group need not be open yet. Absent while the swarm hibernates. Reconciling: What the spec asks for does not run yet, and the operator works on it. Stalled: What the spec asks for cannot run until a person acts. Absent otherwise."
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
                service:
                  description: Name of the agent's Service and of its volume.
                  type: string
                  maxLength: 63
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
          description: Collects the payments of a netting group, and submits their sums to a swarm.
