# Made by `npm run generate` from operator/api/.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: swarmcheckpoints.validatorswarm.io
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
spec:
  group: validatorswarm.io
  scope: Namespaced
  names:
    kind: SwarmCheckpoint
    listKind: SwarmCheckpointList
    plural: swarmcheckpoints
    singular: swarmcheckpoint
    shortNames:
      - swcp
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
          description: Swarm whose checkpoint this is.
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciling")].reason
          description: What the operator is doing.
        - name: Height
          type: integer
          jsonPath: .status.height
          description: Height of the checkpoint, blocks.
        - name: Complete
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].status
          description: Whether the checkpoint is written.
        - name: Verified
          type: string
          jsonPath: .status.conditions[?(@.type=="Verified")].status
          description: Whether the checkpoint was restored successfully.
        - name: Bytes
          type: integer
          jsonPath: .status.bytes
          description: Size of the checkpoint, bytes.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: When the object was created.
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciling")].message
          description: The status in a sentence.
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
                  description: ValidatorSwarm whose checkpoint this is, in the same namespace.
                  type: string
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                      message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                height:
                  description: "Height of the checkpoint, blocks. Default: the newest when work on it begins."
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 9007199254740991
                destination:
                  description: "Where the checkpoint is written: exactly one of pvc and s3. A bucket must lie in one of the swarm's `objectStores`. Default: the swarm's `checkpoints.destination`."
                  type: object
                  properties:
                    pvc:
                      description: Volume in the cluster.
                      type: object
                      properties:
                        size:
                          description: "Size of the volume. Default: `50Gi`."
                          type: string
                          default: 50Gi
                          maxLength: 15
                          x-kubernetes-validations:
                            - rule: self.matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$') && quantity(self).compareTo(quantity('1Gi')) >= 0
                              message: Must be a quantity of at least 1Gi, such as 20Gi.
                        storageClassName:
                          description: "StorageClass of that volume. Default: the cluster's default class."
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    s3:
                      description: Bucket of an object store.
                      type: object
                      required:
                        - bucket
                        - credentialsSecret
                      properties:
                        bucket:
                          description: Name of the bucket.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$')
                              message: Must be the name of a bucket.
                        prefix:
                          description: Prefix of every object's key.
                          type: string
                          default: ""
                          maxLength: 512
                        endpoint:
                          description: "URL of a store other than AWS that is compatible with S3. Default: the AWS endpoint of `region`."
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^(https:\\/\\/[!-~]+|http:\\/\\/(127\\.0\\.0\\.1|localhost)(:[0-9]{1,5})?\\/?)$')
                              message: Must be an https URL, or http on the loopback address.
                        region:
                          description: Region of the store. Required without `endpoint`.
                          type: string
                          default: ""
                          maxLength: 63
                        credentialsSecret:
                          description: Secret with the static keys `accessKeyId` and `secretAccessKey`. No swarm may use it.
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                        objectLock:
                          description: "Object Lock of the written objects. Default: none."
                          type: object
                          required:
                            - days
                          properties:
                            mode:
                              description: "Object Lock mode. Default: `Compliance`."
                              type: string
                              enum:
                                - Governance
                                - Compliance
                              default: Compliance
                            days:
                              description: How long a written object is protected from deletion, days.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 36500
                      x-kubernetes-validations:
                        - rule: has(self.endpoint) || (has(self.region) && self.region != '')
                          message: The store has no address. Set region for AWS, or endpoint for another store.
                        - rule: "!has(self.prefix) || !self.prefix.matches('(archive/v1|data-keys|erased|begun|chunks|manifests|verified|[./]|audit/[0-9a-f]{64})/')"
                          message: This prefix could lead into an archive, a key store, an audit trail or a checkpoint. Choose one without archive/v1/, data-keys/, erased/, begun/, chunks/, manifests/, verified/, audit/CHAIN/, ./ and //.
                          fieldPath: .prefix
                verifyByRestore:
                  description: "Whether the checkpoint is verified: restored into a scratch validator that replays blocks up to a later certified state root. Default: `true`."
                  type: boolean
                  default: true
                deletionPolicy:
                  description: "What happens to the written checkpoint when this object is deleted. Object Lock takes precedence. Default: `Retain`."
                  type: string
                  enum:
                    - Retain
                    - Delete
                  default: Retain
              x-kubernetes-validations:
                - rule: "!has(self.destination) || has(self.destination.pvc) != has(self.destination.s3)"
                  message: Set exactly one of pvc and s3, or remove destination to use the swarm's.
                  fieldPath: .destination
                - rule: self.swarm == oldSelf.swarm
                  message: "This cannot change: a checkpoint has one swarm, height and destination. Create another SwarmCheckpoint."
                  reason: FieldValueForbidden
                  fieldPath: .swarm
                - rule: has(self.height) == has(oldSelf.height) && (!has(self.height) || self.height == oldSelf.height)
                  message: "This cannot change: a checkpoint has one swarm, height and destination. Create another SwarmCheckpoint."
                  reason: FieldValueForbidden
                  fieldPath: .height
                - rule: has(self.destination) == has(oldSelf.destination) && (!has(self.destination) || self.destination == oldSelf.destination)
                  message: "This cannot change: a checkpoint has one swarm, height and destination. Create another SwarmCheckpoint."
                  reason: FieldValueForbidden
                  fieldPath: .destination
            status:
              description: Progress and result of the checkpoint.
              type: object
              properties:
                observedGeneration:
                  description: "Generation of the spec that this status describes. Default: `0`."
                  type: integer
                  default: 0
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  description: "Reconciling: What the spec asks for does not run yet, and the operator works on it. Stalled: What the spec asks for cannot run until a person acts. Absent otherwise. Complete: The manifest and all chunks are written, and were read back. Verified: A scratch validator was restored from the checkpoint and reached a later certified state root. TrailsStored: The missing parts of the validators' audit trails were uploaded to the store."
                  type: array
                  default: []
                  maxItems: 5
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
                          - Reconciling
                          - Stalled
                          - Complete
                          - Verified
                          - TrailsStored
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
                chainId:
                  description: ID of the checkpoint's chain, hexadecimal.
                  type: string
                  default: ""
                  maxLength: 64
                height:
                  description: Height of the checkpoint, blocks.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                blockTime:
                  description: Time of the block at that height.
                  type: string
                  format: date-time
                epoch:
                  description: Epoch of the checkpoint.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                stateRoot:
                  description: State root that a quorum certified, hexadecimal.
                  type: string
                  maxLength: 64
                attempts:
                  description: "Attempts to write or verify the checkpoint so far. Default: `0`."
                  type: integer
                  default: 0
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                destination:
                  description: Where the checkpoint is written. A restore looks there, even if the swarm's destination has changed.
                  type: object
                  properties:
                    pvc:
                      description: Volume in the cluster.
                      type: object
                      properties:
                        size:
                          description: "Size of the volume. Default: `50Gi`."
                          type: string
                          default: 50Gi
                          maxLength: 15
                          x-kubernetes-validations:
                            - rule: self.matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$') && quantity(self).compareTo(quantity('1Gi')) >= 0
                              message: Must be a quantity of at least 1Gi, such as 20Gi.
                        storageClassName:
                          description: "StorageClass of that volume. Default: the cluster's default class."
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    s3:
                      description: Bucket of an object store.
                      type: object
                      required:
                        - bucket
                      properties:
                        bucket:
                          description: Name of the bucket.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$')
                              message: Must be the name of a bucket.
                        prefix:
                          description: Prefix of every object's key.
                          type: string
                          default: ""
                          maxLength: 512
                        endpoint:
                          description: "URL of a store other than AWS that is compatible with S3. Default: the AWS endpoint of `region`."
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^(https:\\/\\/[!-~]+|http:\\/\\/(127\\.0\\.0\\.1|localhost)(:[0-9]{1,5})?\\/?)$')
                              message: Must be an https URL, or http on the loopback address.
                        region:
                          description: Region of the store. Required without `endpoint`.
                          type: string
                          default: ""
                          maxLength: 63
                        credentialsSecret:
                          description: Secret in the swarm's namespace, with the static keys `accessKeyId` and `secretAccessKey`.
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                        roleArn:
                          description: Role that pods assume with a token of their ServiceAccount, instead of `credentialsSecret`. Without both, they use the identity that the platform gives that account.
                          type: string
                          pattern: ^arn:[A-Za-z0-9:/_+=,.@-]+$
                          maxLength: 512
                        objectLock:
                          description: "Object Lock of the written objects. Default: none."
                          type: object
                          required:
                            - days
                          properties:
                            mode:
                              description: "Object Lock mode. Default: `Compliance`."
                              type: string
                              enum:
                                - Governance
                                - Compliance
                              default: Compliance
                            days:
                              description: How long a written object is protected from deletion, days.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 36500
                manifest:
                  description: Key or path of the manifest at the destination.
                  type: string
                  maxLength: 1024
                manifestDigest:
                  description: SHA-256 of the manifest, hexadecimal.
                  type: string
                  maxLength: 64
                chunks:
                  description: Number of chunks written.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                bytes:
                  description: Size of manifest and chunks, bytes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                startedAt:
                  description: When work on the checkpoint began.
                  type: string
                  format: date-time
                completedAt:
                  description: When the checkpoint was written and read back.
                  type: string
                  format: date-time
                verification:
                  description: Proof that the checkpoint can be restored.
                  type: object
                  required:
                    - verifiedAt
                    - replayedTo
                    - stateRoot
                  properties:
                    verifiedAt:
                      description: When the checkpoint was verified.
                      type: string
                      format: date-time
                    replayedTo:
                      description: Height that the scratch validator reached, blocks.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    stateRoot:
                      description: Certified state root that it reached there, hexadecimal.
                      type: string
                      maxLength: 64
              default:
                observedGeneration: 0
                conditions:
                  - type: Reconciling
                    status: "True"
                    reason: AwaitingOperator
                    message: No operator has seen this object yet.
                    observedGeneration: 0
                    lastTransitionTime: "1970-01-01T00:00:00Z"
          description: A checkpoint of a swarm kept outside its validators' volumes.
