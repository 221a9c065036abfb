# Made by `npm run generate` from operator/api/.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: validatorswarms.validatorswarm.io
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
spec:
  group: validatorswarm.io
  scope: Namespaced
  names:
    kind: ValidatorSwarm
    listKind: ValidatorSwarmList
    plural: validatorswarms
    singular: validatorswarm
    shortNames:
      - vsw
    categories:
      - swarms
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the swarm is ready.
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciling")].reason
          description: What the operator is doing.
        - name: Release
          type: string
          jsonPath: .status.release
          description: Tag of the image that the seats run.
        - name: Rollout
          type: string
          jsonPath: .status.rollout.stage
          description: Stage of the rollout.
        - name: From
          type: string
          jsonPath: .status.rollout.fromRelease
          description: Release that the rollout replaces.
        - name: To
          type: string
          jsonPath: .status.rollout.toRelease
          description: Release that the rollout brings.
        - name: Seats
          type: integer
          jsonPath: .status.replicas
          description: Seats in the current validator set.
        - name: Desired
          type: integer
          jsonPath: .spec.replicas
          description: Seats that the spec asks for.
        - name: May-Fail
          type: integer
          jsonPath: .status.power.faultBudgetLeft
          description: Voting power that may still fail without stopping the swarm.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: When the object was created.
        - name: Power
          type: integer
          jsonPath: .status.power.available
          description: Voting power that is seen voting.
          priority: 1
        - name: Total
          type: integer
          jsonPath: .status.power.total
          description: Total voting power.
          priority: 1
        - name: Epoch
          type: integer
          jsonPath: .status.epoch
          description: Current epoch.
          priority: 1
        - name: Quorum
          type: string
          jsonPath: .status.conditions[?(@.type=="QuorumAvailable")].status
          description: Whether enough power votes to form a quorum.
          priority: 1
        - name: Placement
          type: string
          jsonPath: .status.conditions[?(@.type=="PlacementSatisfied")].status
          description: Whether the current validator set satisfies `placement`.
          priority: 1
        - name: Checkpoint
          type: date
          jsonPath: .status.lastCheckpoint.completedAt
          description: When the newest checkpoint outside the volumes was written.
          priority: 1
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
                - replicas
                - regions
              properties:
                image:
                  description: Container image of the swarm's pods; on the devnet, the digest of a program bundle. If unset, a new swarm takes the operator's own image, and a running one keeps `status.image`.
                  type: string
                  maxLength: 512
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-zA-Z0-9][a-zA-Z0-9._:/-]*(@sha256:[0-9a-f]{64})?$')
                      message: Must be an image reference such as registry.example.org/validator@sha256:… with a digest of 64 hexadecimal digits.
                protocolVersion:
                  description: "Version of the rules by which payments are executed. The chain starts with it; later, governance can only raise it, at a chosen height. Default: `1`."
                  type: integer
                  default: 1
                  format: int32
                  minimum: 1
                  maximum: 1000
                faultModel:
                  description: "How members may fail. Byzantine: in any way, even by sending false data; F = ⌊(W−1)/3⌋ of the total power W. Crash: only by stopping; F = ⌊(W−1)/2⌋. Default: `Byzantine`."
                  type: string
                  enum:
                    - Byzantine
                    - Crash
                  default: Byzantine
                replicas:
                  description: Number of seats that the operator runs, spread over the regions.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 256
                regions:
                  description: Regions of the seats. Seats are assigned to them round robin, in this order.
                  type: array
                  minItems: 1
                  maxItems: 32
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: Name of the region, such as eu-west. It is part of its seats' names.
                        type: string
                        maxLength: 40
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                            message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                      weight:
                        description: "Voting power of the region. Its seats share this power, so scaling does not change it. Default: `1`."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1000000
                      role:
                        description: Most leaders come from the Primary while it is healthy, and then from the Secondary. The first destination's archiver and checkpoint jobs run in the Audit region. Votes and quorums do not change.
                        type: string
                        enum:
                          - Primary
                          - Secondary
                          - Audit
                      zones:
                        description: Residency zones whose private data the region's seats may hold, such as EU. A zone's own payments wait while a third of its power does not sign, so it needs four equal regions to tolerate the loss of one. A running chain gets no further zones.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Z][A-Z0-9-]{0,31}$')
                              message: Must be upper-case, such as EU.
                        x-kubernetes-list-type: set
                      nodeSelector:
                        description: Labels of the nodes on which the region's pods run. If empty, the label `topology.kubernetes.io/region` must equal the region's name.
                        type: object
                        maxProperties: 16
                        additionalProperties:
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$')
                              message: "Must be the value of a label: at most 63 letters, digits, dots, dashes and underscores."
                      affinity:
                        description: Kubernetes Affinity of the region's pods.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      tolerations:
                        description: Taints that the region's pods tolerate.
                        type: array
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
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                placement:
                  description: Failures that the layout of the seats must survive.
                  type: object
                  properties:
                    surviveRegionLoss:
                      description: "Refuse a layout in which the loss of any one region could stop the swarm. Default: `false`."
                      type: boolean
                    topologyKey:
                      description: "Node label by which the seats of a region are spread. Default: `topology.kubernetes.io/zone`."
                      type: string
                      maxLength: 317
                      x-kubernetes-validations:
                        - rule: self.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$')
                          message: Must be the key of a label, such as topology.kubernetes.io/zone.
                genesis:
                  description: Institutions, accounts and governance with which the chain starts. Later changes go through governance. With `site`, list only the site's own institutions and their delegate.
                  type: object
                  default: {}
                  properties:
                    institutions:
                      description: "Institutions that can pay: at least one, but none in a shard. Governance can add more later."
                      type: array
                      default: []
                      maxItems: 500
                      items:
                        type: object
                        required:
                          - bic
                        properties:
                          bic:
                            description: BIC, 11 characters.
                            type: string
                            maxLength: 11
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}[A-Z0-9]{3}$')
                                message: Must be a BIC of 11 characters, such as QSWADEFFXXX.
                          name:
                            description: Display name of the institution.
                            type: string
                            maxLength: 140
                          lei:
                            description: Legal Entity Identifier (ISO 17442), by which the other banks screen the institution. Governance changes it with `set-lei`.
                            type: string
                            maxLength: 20
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z0-9]{18}[0-9]{2}$')
                                message: Must be an LEI of 20 characters.
                          secondReference:
                            description: "Element that identifies the institution's payments beside their UETR: `EndToEndId` for Pix, `none` if it reuses both. Governance changes it with `set-second-reference`. Default: `TxId`."
                            type: string
                            enum:
                              - TxId
                              - EndToEndId
                              - none
                          zone:
                            description: "Residency zone of the institution's private data, such as EU. Default: none."
                            type: string
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z][A-Z0-9-]{0,31}$')
                                message: Must be upper-case, such as EU.
                          key:
                            description: Ed25519 or hybrid public key of the institution, hexadecimal. It may be left out only with `trialKeys`, or on the devnet.
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9a-f]{64}$')
                                message: Must be an ed25519 public key, 64 lower-case hexadecimal digits.
                          access:
                            description: "Who acts for the institution at first. Later only the institution or governance changes that (docs/operations/controls.md). Default: nobody or, with `trialKeys`, the trial client."
                            type: object
                            properties:
                              authorities:
                                description: The institution's certificate authorities.
                                type: array
                                maxItems: 4
                                items:
                                  type: object
                                  required:
                                    - name
                                    - certificate
                                  properties:
                                    name:
                                      description: Name by which `revoke-access` removes it.
                                      type: string
                                      pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$
                                      maxLength: 63
                                    certificate:
                                      description: Certificate of the authority that signs the clients' own, PEM.
                                      type: string
                                      maxLength: 4096
                                x-kubernetes-list-type: atomic
                              principals:
                                description: The institution's systems and people.
                                type: array
                                maxItems: 256
                                items:
                                  type: object
                                  required:
                                    - name
                                    - roles
                                  properties:
                                    name:
                                      description: Name in records and logs. It is public and permanent, so give a person a staff number.
                                      type: string
                                      pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$
                                      maxLength: 63
                                    roles:
                                      description: What it may do (docs/integration/gateway.md#roles).
                                      type: array
                                      maxItems: 5
                                      items:
                                        type: string
                                        enum:
                                          - read
                                          - pay
                                          - enter
                                          - approve
                                          - screen
                                      x-kubernetes-list-type: atomic
                                    subjects:
                                      description: "Subjects of its certificates from one of `authorities`, in the form of RFC 4514: `CN=payments,O=Example Bank,C=DE`."
                                      type: array
                                      maxItems: 4
                                      items:
                                        type: string
                                        maxLength: 256
                                      x-kubernetes-list-type: atomic
                                    keys:
                                      description: SHA-256 hashes of the public keys (DER) of its self-signed certificates, hexadecimal.
                                      type: array
                                      maxItems: 4
                                      items:
                                        type: string
                                        pattern: ^[0-9a-f]{64}$
                                        maxLength: 64
                                      x-kubernetes-list-type: atomic
                                x-kubernetes-list-type: atomic
                          approveEntries:
                            description: "First value of the control: what a person enters waits for another person's approval."
                            type: boolean
                          approveReleases:
                            description: "First value of the control: the release of a sanctions hold needs two officers."
                            type: boolean
                          latePayments:
                            description: "First value of the control: whether a payment that misses the business day that it names is rejected, or settles on the next one. Default: `reject`."
                            type: string
                            enum:
                              - reject
                              - next-day
                          home:
                            description: "Alpha. Shard in which the institution pays. Governance changes it with `set-home`. Default: this swarm."
                            type: string
                            maxLength: 40
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                                message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                          reachableParties:
                            description: "Agents that are paid through the institution: BICs of banks behind it, or a clearing system's code with the agent's number there, such as `USABA/021000021`. `INFSC/QSWC0*` stands for all numbers that begin with `QSWC0`. The institution's own branches need no entry. Governance can add more later."
                            type: array
                            maxItems: 50
                            items:
                              type: string
                              maxLength: 41
                              x-kubernetes-validations:
                                - rule: self.matches('^([A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{5}|[A-Z]{5}\\/[A-Z0-9]{1,34}(\\*|[A-Z0-9]))$')
                                  message: Must be a BIC of 11 characters, or a clearing system and a member's number such as USABA/021000021.
                            x-kubernetes-list-type: set
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - bic
                    accounts:
                      description: Settlement accounts with their opening balances. Governance can open more later.
                      type: array
                      default: []
                      maxItems: 2000
                      items:
                        type: object
                        required:
                          - institution
                          - currency
                        properties:
                          institution:
                            description: BIC of the institution that owns the account, one of `genesis.institutions`.
                            type: string
                            maxLength: 11
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}[A-Z0-9]{3}$')
                                message: Must be a BIC of 11 characters, such as QSWADEFFXXX.
                          currency:
                            description: ISO 4217 code.
                            type: string
                            maxLength: 3
                            x-kubernetes-validations:
                              - rule: self.matches('^(AED|AFN|ALL|AMD|AOA|ARS|AUD|AWG|AZN|BAM|BBD|BDT|BHD|BIF|BMD|BND|BOB|BOV|BRL|BSD|BTN|BWP|BYN|BZD|CAD|CDF|CHE|CHF|CHW|CLF|CLP|CNY|COP|COU|CRC|CUP|CVE|CZK|DJF|DKK|DOP|DZD|EGP|ERN|ETB|EUR|FJD|FKP|GBP|GEL|GHS|GIP|GMD|GNF|GTQ|GYD|HKD|HNL|HTG|HUF|IDR|ILS|INR|IQD|IRR|ISK|JMD|JOD|JPY|KES|KGS|KHR|KMF|KPW|KRW|KWD|KYD|KZT|LAK|LBP|LKR|LRD|LSL|LYD|MAD|MDL|MGA|MKD|MMK|MNT|MOP|MRU|MUR|MVR|MWK|MXN|MXV|MYR|MZN|NAD|NGN|NIO|NOK|NPR|NZD|OMR|PAB|PEN|PGK|PHP|PKR|PLN|PYG|QAR|RON|RSD|RUB|RWF|SAR|SBD|SCR|SDG|SEK|SGD|SHP|SLE|SOS|SRD|SSP|STN|SVC|SYP|SZL|THB|TJS|TMT|TND|TOP|TRY|TTD|TWD|TZS|UAH|UGX|USD|USN|UYI|UYU|UYW|UZS|VED|VES|VND|VUV|WST|XAD|XAF|XCD|XCG|XOF|XPF|YER|ZAR|ZMW|ZWG)$')
                                message: Must be a currency of ISO 4217 such as EUR.
                          name:
                            description: "Name of a further account in the currency, for liquidity transfers. Default: the main account."
                            type: string
                            maxLength: 34
                            x-kubernetes-validations:
                              - rule: self.matches('^([A-Za-z0-9][A-Za-z0-9-]*)?$')
                                message: Must be letters, digits and hyphens.
                          iban:
                            description: IBAN of the account in statements and liquidity transfers.
                            type: string
                            maxLength: 34
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z]{2}[0-9]{2}[A-Z0-9]{1,30}$')
                                message: Must be an IBAN without spaces.
                          confirmInstant:
                            description: "Hold instant customer transfers to this account until its institution accepts or rejects them. Default: `false`."
                            type: boolean
                          queue:
                            description: "Let payments from this account wait for funds until the business day closes. Instant payments never wait. Default: `false`."
                            type: boolean
                          funding:
                            description: "Make its institution a funder: other banks ask it to fund and defund their accounts from this one, up to `debitCap`. Default: `false`."
                            type: boolean
                          balance:
                            description: "Opening balance, in the currency's major unit. Default: `0`."
                            type: string
                            maxLength: 19
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9]{1,15}(\\.[0-9]{1,3})?$')
                                message: Must be a quoted amount in the currency's major unit, such as "25000000.00".
                          debitCap:
                            description: "How far the balance may go below zero. In the currency's major unit. Default: `0`."
                            type: string
                            maxLength: 19
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9]{1,15}(\\.[0-9]{1,3})?$')
                                message: Must be a quoted amount in the currency's major unit, such as "25000000.00".
                          perPaymentLimit:
                            description: "Largest single payment. In the currency's major unit. Default: no limit."
                            type: string
                            maxLength: 19
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9]{1,15}(\\.[0-9]{1,3})?$')
                                message: Must be a quoted amount in the currency's major unit, such as "25000000.00".
                          perDayLimit:
                            description: "Most that may leave the account in one business day. In the currency's major unit. Default: no limit."
                            type: string
                            maxLength: 19
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9]{1,15}(\\.[0-9]{1,3})?$')
                                message: Must be a quoted amount in the currency's major unit, such as "25000000.00".
                        x-kubernetes-validations:
                          - rule: "!has(self.balance) || !self.balance.matches('^[0-9]{1,15}(\\\\.[0-9]{1,3})?$') || (self.currency in ['BIF', 'CLP', 'DJF', 'GNF', 'ISK', 'JPY', 'KMF', 'KRW', 'PYG', 'RWF', 'UGX', 'UYI', 'VND', 'VUV', 'XAF', 'XOF', 'XPF'] ? self.balance.matches('^[0-9]{1,15}(\\\\.0{1,3})?$') : self.currency in ['BHD', 'IQD', 'JOD', 'KWD', 'LYD', 'OMR', 'TND'] ? self.balance.matches('^[0-8]?[0-9]{1,12}(\\\\.[0-9]{1,3})?$') : self.currency in ['CLF', 'UYW'] ? self.balance.matches('^[0-8]?[0-9]{1,11}(\\\\.[0-9]{1,3})?$') : self.balance.matches('^[0-8]?[0-9]{1,13}(\\\\.[0-9]{1,2}0?)?$'))"
                            message: The amount has more decimals than its currency (ISO 4217), or is above 9000000000000000 of the currency's smallest unit. Round or lower it.
                            fieldPath: .balance
                          - rule: "!has(self.debitCap) || !self.debitCap.matches('^[0-9]{1,15}(\\\\.[0-9]{1,3})?$') || (self.currency in ['BIF', 'CLP', 'DJF', 'GNF', 'ISK', 'JPY', 'KMF', 'KRW', 'PYG', 'RWF', 'UGX', 'UYI', 'VND', 'VUV', 'XAF', 'XOF', 'XPF'] ? self.debitCap.matches('^[0-9]{1,15}(\\\\.0{1,3})?$') : self.currency in ['BHD', 'IQD', 'JOD', 'KWD', 'LYD', 'OMR', 'TND'] ? self.debitCap.matches('^[0-8]?[0-9]{1,12}(\\\\.[0-9]{1,3})?$') : self.currency in ['CLF', 'UYW'] ? self.debitCap.matches('^[0-8]?[0-9]{1,11}(\\\\.[0-9]{1,3})?$') : self.debitCap.matches('^[0-8]?[0-9]{1,13}(\\\\.[0-9]{1,2}0?)?$'))"
                            message: The amount has more decimals than its currency (ISO 4217), or is above 9000000000000000 of the currency's smallest unit. Round or lower it.
                            fieldPath: .debitCap
                          - rule: "!has(self.perPaymentLimit) || !self.perPaymentLimit.matches('^[0-9]{1,15}(\\\\.[0-9]{1,3})?$') || (self.currency in ['BIF', 'CLP', 'DJF', 'GNF', 'ISK', 'JPY', 'KMF', 'KRW', 'PYG', 'RWF', 'UGX', 'UYI', 'VND', 'VUV', 'XAF', 'XOF', 'XPF'] ? self.perPaymentLimit.matches('^[0-9]{1,15}(\\\\.0{1,3})?$') : self.currency in ['BHD', 'IQD', 'JOD', 'KWD', 'LYD', 'OMR', 'TND'] ? self.perPaymentLimit.matches('^[0-8]?[0-9]{1,12}(\\\\.[0-9]{1,3})?$') : self.currency in ['CLF', 'UYW'] ? self.perPaymentLimit.matches('^[0-8]?[0-9]{1,11}(\\\\.[0-9]{1,3})?$') : self.perPaymentLimit.matches('^[0-8]?[0-9]{1,13}(\\\\.[0-9]{1,2}0?)?$'))"
                            message: The amount has more decimals than its currency (ISO 4217), or is above 9000000000000000 of the currency's smallest unit. Round or lower it.
                            fieldPath: .perPaymentLimit
                          - rule: "!has(self.perDayLimit) || !self.perDayLimit.matches('^[0-9]{1,15}(\\\\.[0-9]{1,3})?$') || (self.currency in ['BIF', 'CLP', 'DJF', 'GNF', 'ISK', 'JPY', 'KMF', 'KRW', 'PYG', 'RWF', 'UGX', 'UYI', 'VND', 'VUV', 'XAF', 'XOF', 'XPF'] ? self.perDayLimit.matches('^[0-9]{1,15}(\\\\.0{1,3})?$') : self.currency in ['BHD', 'IQD', 'JOD', 'KWD', 'LYD', 'OMR', 'TND'] ? self.perDayLimit.matches('^[0-8]?[0-9]{1,12}(\\\\.[0-9]{1,3})?$') : self.currency in ['CLF', 'UYW'] ? self.perDayLimit.matches('^[0-8]?[0-9]{1,11}(\\\\.[0-9]{1,3})?$') : self.perDayLimit.matches('^[0-8]?[0-9]{1,13}(\\\\.[0-9]{1,2}0?)?$'))"
                            message: The amount has more decimals than its currency (ISO 4217), or is above 9000000000000000 of the currency's smallest unit. Round or lower it.
                            fieldPath: .perDayLimit
                      x-kubernetes-list-type: atomic
                    controls:
                      description: First controls of all `institutions`. Their zones, screening, webhooks and header signers begin as `gateway.institutions` has them. Later only `set-controls` changes any of these (docs/operations/controls.md).
                      type: object
                      properties:
                        delaySeconds:
                          description: "How long a change that weakens a control waits, and can be cancelled. Default: 259200, which is three days."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 7776000
                        retentionDays:
                          description: "Days for which archives keep blocks. Default: 3653."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 36500
                        personalDataDays:
                          description: "Days for which archives keep the names and accounts in a bank's payments. Default: 1827."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 36500
                    delegate:
                      description: The gateways' own key (`delegate.hex` in the Secret of the institutions' keys). One signature of it covers single payments of several institutions, up to these limits. It starts as the delegate of every institution, and each may revoke it at any time. If unset, institutions can name it later with the governance transaction `delegate-institution`.
                      type: object
                      required:
                        - limits
                      properties:
                        key:
                          description: Ed25519 or hybrid public key of the delegate, hexadecimal. It may be left out only with `trialKeys`, or on the devnet.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9a-f]{64}$')
                              message: Must be an ed25519 public key, 64 lower-case hexadecimal digits.
                        limits:
                          description: Limits by currency. The delegate cannot sign payments in any other currency.
                          type: array
                          minItems: 1
                          maxItems: 64
                          items:
                            type: object
                            required:
                              - currency
                              - payment
                            properties:
                              currency:
                                description: ISO 4217 code.
                                type: string
                                maxLength: 3
                                x-kubernetes-validations:
                                  - rule: self.matches('^(AED|AFN|ALL|AMD|AOA|ARS|AUD|AWG|AZN|BAM|BBD|BDT|BHD|BIF|BMD|BND|BOB|BOV|BRL|BSD|BTN|BWP|BYN|BZD|CAD|CDF|CHE|CHF|CHW|CLF|CLP|CNY|COP|COU|CRC|CUP|CVE|CZK|DJF|DKK|DOP|DZD|EGP|ERN|ETB|EUR|FJD|FKP|GBP|GEL|GHS|GIP|GMD|GNF|GTQ|GYD|HKD|HNL|HTG|HUF|IDR|ILS|INR|IQD|IRR|ISK|JMD|JOD|JPY|KES|KGS|KHR|KMF|KPW|KRW|KWD|KYD|KZT|LAK|LBP|LKR|LRD|LSL|LYD|MAD|MDL|MGA|MKD|MMK|MNT|MOP|MRU|MUR|MVR|MWK|MXN|MXV|MYR|MZN|NAD|NGN|NIO|NOK|NPR|NZD|OMR|PAB|PEN|PGK|PHP|PKR|PLN|PYG|QAR|RON|RSD|RUB|RWF|SAR|SBD|SCR|SDG|SEK|SGD|SHP|SLE|SOS|SRD|SSP|STN|SVC|SYP|SZL|THB|TJS|TMT|TND|TOP|TRY|TTD|TWD|TZS|UAH|UGX|USD|USN|UYI|UYU|UYW|UZS|VED|VES|VND|VUV|WST|XAD|XAF|XCD|XCG|XOF|XPF|YER|ZAR|ZMW|ZWG)$')
                                    message: Must be a currency of ISO 4217 such as EUR.
                              payment:
                                description: Largest single payment that the delegate may sign, in the currency's major unit.
                                type: string
                                maxLength: 19
                                x-kubernetes-validations:
                                  - rule: self.matches('^[0-9]{1,15}(\\.[0-9]{1,3})?$')
                                    message: Must be a quoted amount in the currency's major unit, such as "25000000.00".
                              day:
                                description: "Maximum amount that the delegate may sign for one bank in one business day, in the currency's major unit. Default: no limit besides the account's."
                                type: string
                                maxLength: 19
                                x-kubernetes-validations:
                                  - rule: self.matches('^[0-9]{1,15}(\\.[0-9]{1,3})?$')
                                    message: Must be a quoted amount in the currency's major unit, such as "25000000.00".
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - currency
                        decides:
                          description: "Let the delegate also sign decisions that accept, reject or cancel pending payments. Default: `false`."
                          type: boolean
                          default: false
                    governance:
                      description: Who may change money, institutions and governance later.
                      type: object
                      default: {}
                      properties:
                        threshold:
                          description: "Number of signatures that a governance transaction needs. Default: `1`."
                          type: integer
                          default: 1
                          format: int32
                          minimum: 1
                          maximum: 32
                        keys:
                          description: Ed25519 or hybrid public keys that govern money, institutions and these keys themselves. If empty, none of these can ever change. Validators are also governed by the operator's key (`authority.keySecretName`).
                          type: array
                          default: []
                          maxItems: 32
                          items:
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9a-f]{64}$')
                                message: Must be an ed25519 public key, 64 lower-case hexadecimal digits.
                          x-kubernetes-list-type: set
                        proofs:
                          description: For each key, what its holder has printed with `swarm key prove FILE --chain NAME`. No chain is founded without them, so that a mistyped key cannot lock governance out. They are not read afterwards, and may then expire.
                          type: array
                          maxItems: 32
                          items:
                            type: string
                            maxLength: 7500
                          x-kubernetes-list-type: set
                    keyApproval:
                      description: Makes the chain refuse to give more than F power in a day to validator keys that the owner has not approved with `swarm governance approve-keys` (docs/operations/stolen-keys.md). If unset, the operator's key alone can replace every validator.
                      type: object
                      required:
                        - owner
                      properties:
                        owner:
                          description: Ed25519 or hybrid public key that approves, and may name another operator. Keep its private key outside the cluster. With `site`, it must be `site.owner`.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9a-f]{64}$')
                              message: Must be an ed25519 public key, 64 lower-case hexadecimal digits.
                    expiryWindowSeconds:
                      description: "Longest validity of a payment message, seconds of block time. Default: `86400`."
                      type: integer
                      default: 86400
                      format: int32
                      minimum: 60
                      maximum: 604800
                    duplicateWindowDays:
                      description: "Days for which a settled payment's UETR and second reference make a duplicate. Older settlement dates are refused. Governance can change it later. A payment's ids take up to 84 bytes of each validator's volume and 5 bytes of its memory for this long. Default: `5`."
                      type: integer
                      default: 5
                      format: int32
                      minimum: 3
                      maximum: 30
                authority:
                  description: The operator's key on chain.
                  type: object
                  properties:
                    keySecretName:
                      description: "Secret whose `key` is the ed25519 seed with which the operator signs transactions. This key governs validators, never money. Default: `<swarm>-governance`."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                trialKeys:
                  description: "Whether the operator generates the keys that a new swarm lacks: its own, and those that `genesis` leaves out. It stores them in the Secrets `<swarm>-governance` and `<swarm>-institutions`, and never replaces one. Whoever can read these can pay for every bank, so use it only for a trial. Default: `false`."
                  type: boolean
                  default: false
                site:
                  description: "Makes the swarm one site of a chain that several clusters share (docs/operations/sites.md). The operator publishes a card and waits for `swarm site join`; weights, zones and governed parameters then need governance. Default: the swarm starts a chain of its own."
                  type: object
                  required:
                    - chainName
                    - owner
                  properties:
                    chainName:
                      description: Name of the chain, the same at all sites. Validators make their keys for it, so a change before joining needs new volumes.
                      type: string
                      maxLength: 40
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                          message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                    owner:
                      description: Ed25519 or hybrid public key that signs the site's card, hexadecimal. Keep its private key outside the cluster.
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-f]{64}$')
                          message: Must be an ed25519 public key, 64 lower-case hexadecimal digits.
                links:
                  description: "Alpha. Makes the swarm a shard of a hub, from which it copies banks, accounts, governors and both windows. The operator runs the link's relayer, and the hub's governance opens it with `set-link`. Default: the swarm is no shard."
                  type: array
                  minItems: 1
                  maxItems: 1
                  items:
                    type: object
                    required:
                      - name
                      - hub
                    properties:
                      name:
                        description: "Name of the shard: its banks' `home`, and the name in `set-link`."
                        type: string
                        maxLength: 40
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                            message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                      hub:
                        description: The hub. Its certificates must come from the same authority as this swarm's.
                        type: object
                        required:
                          - swarm
                        properties:
                          swarm:
                            description: Name of a ValidatorSwarm in this namespace.
                            type: string
                            maxLength: 40
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                                message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                  x-kubernetes-list-type: atomic
                consensus:
                  description: Parameters of the protocol (docs/reference/parameters.md).
                  type: object
                  properties:
                    timeoutPolicy:
                      description: "How a view's timeout adapts to measured round trips and view durations. Default: `jacobson`."
                      type: string
                      enum:
                        - ema
                        - jacobson
                        - learned
                    minTimeout:
                      description: "Shortest timeout of a view, ms. Default: `150`."
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 60000
                    maxTimeGap:
                      description: "Days without a block after which the chain goes on only if the operators of a quorum confirm the date. On a running chain, values outside 1 to 30 need the governance keys. Default: `30`."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3650
                    aggregators:
                      description: "Number of members that collect each view's votes in a swarm of more than 16. With 0, every vote goes to every member. On a running chain, values outside 2 to 8 need the governance keys. Default: `4`."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 8
                    checkpointInterval:
                      description: "Blocks between checkpoints. On a running chain, values outside 100 to 100000 need the governance keys. Default: `1000`."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000000
                    coverage:
                      description: Signatures that settlement waits for in addition to a quorum.
                      type: object
                      properties:
                        requiredRegions:
                          description: "Minimum voting power that must sign from each region before a block is settled. Default: 1 from every region."
                          type: object
                          maxProperties: 96
                          additionalProperties:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 64000000
                    advanced:
                      description: Timers and limits inside the protocol. Their defaults suit most swarms.
                      type: object
                      properties:
                        maxTimeout:
                          description: "Longest timeout of a view. Timeouts reach it only after many views have failed, and exceed it only under overload, ms. Default: `10000`."
                          type: integer
                          format: int32
                          minimum: 100
                          maximum: 600000
                        silentViews:
                          description: "Members skip a leader at once if it has signed nothing for one timeout, and for more than this many views or in its own last turn. Default: `3`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 1000
                        idleInterval:
                          description: "How long an idle leader waits before it proposes an empty block, ms. Default: `10000`."
                          type: integer
                          format: int32
                          minimum: 50
                          maximum: 60000
                        tickInterval:
                          description: "How long an idle leader waits while something counts on blocks, such as a deadline, a rollout or a missing member, ms. Default: `1000`."
                          type: integer
                          format: int32
                          minimum: 50
                          maximum: 60000
                        settleInterval:
                          description: "How long an idle leader waits while a final block is not settled yet, ms. Default: `200`."
                          type: integer
                          format: int32
                          minimum: 10
                          maximum: 60000
                        maxPace:
                          description: "Longest time for which a leader gathers payments under a steady, light load. With 0, blocks are not paced, ms. On a running chain, values outside 0 to 500 need the governance keys. Default: `400`."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2000
                        maxClockDrift:
                          description: "How far a block's time may be ahead of a validator's clock or, if it carries payments, behind. Keep clocks within half of it, ms. On a running chain, values outside 500 to 1000 need the governance keys. Default: `500`."
                          type: integer
                          format: int32
                          minimum: 100
                          maximum: 60000
                        maxBlockBatches:
                          description: "Maximum number of batches in one block. On a running chain, values outside 16 to 320 need the governance keys. Default: `256`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 320
                        maxExecutionLag:
                          description: "Maximum number of blocks by which the state root in a block may lag behind. Beyond it, blocks carry no payments. On a running chain, values outside 16 to 1000 need the governance keys. Default: `64`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        suspectBlocks:
                          description: "A region is suspected to be down when it is missing from this many finalizations, over at least `suspectAfter`, since one had every region. On a running chain, values outside 4 to 16 need the governance keys. Default: `4`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        suspectAfter:
                          description: "Shortest time without a region's signature after which it is suspected, ms. On a running chain, values outside 500 to 5000 need the governance keys. Default: `1000`."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 3600000
                        reputationMargin:
                          description: "With 0, leader reputation is off. Otherwise a leader loses points when its view exceeds the usual duration by half, and by more than this, ms. On a running chain, values outside 0 to 1000 need the governance keys. Default: `100`."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 60000
                        epochBlocks:
                          description: "Maximum number of blocks in one epoch. On a running chain, values outside 1000 to 1000000 need the governance keys. Default: `100000`."
                          type: integer
                          format: int32
                          minimum: 2
                          maximum: 100000000
                        revealInterval:
                          description: "In every view divisible by this number, the leader's block contributes to the random beacon that draws leaders. On a running chain, values outside 4 to 256 need the governance keys. Default: `32`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        minReveals:
                          description: "Minimum number of contributions for a new beacon. With fewer, the next beacon is a hash of the previous one. On a running chain, values outside 2 to 64 need the governance keys. Default: `4`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 10000
                        gossip:
                          description: "Consensus messages that are published on gossipsub. With `proposals`, votes, certificates and retransmissions use direct streams, which takes less CPU time. Default: `proposals`."
                          type: string
                          enum:
                            - proposals
                            - all
                rollout:
                  description: How a new image or configuration reaches the seats.
                  type: object
                  properties:
                    strategy:
                      description: "How a new image is rolled out. Rolling restarts one pod after the other on its own volume. BlueGreen starts new identities beside the old ones, and moves the seats to them on chain once their state roots have matched for long enough. Default: `Rolling`."
                      type: string
                      enum:
                        - BlueGreen
                        - Rolling
                    shadow:
                      description: What the greens must prove beyond the replay of recent history and the reference payments.
                      type: object
                      properties:
                        minSeconds:
                          description: "How long the greens must follow live blocks with matching state roots, seconds. Default: 60, or 0 if `minBlocks` or `minPayments` is set."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 2592000
                        minBlocks:
                          description: Blocks, live or replayed, that every green must have executed with matching state roots.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 100000000
                        minPayments:
                          description: Payments that those blocks must contain. A chain with fewer is upgraded only by `swarm rollout promote --now`.
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 1000000000
                    promotion:
                      description: How seats move to the green fleet.
                      type: object
                      properties:
                        auto:
                          description: "Promote the green fleet automatically. If false, promotion waits for `swarm rollout promote`. Default: `true`."
                          type: boolean
                        stepPower:
                          description: "Maximum voting power that moves to the green fleet in one step, at most F. Default: F."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 64000000
                        analysis:
                          description: Metrics that are checked after every step. If one fails, the rollout is rolled back.
                          type: array
                          maxItems: 5
                          items:
                            type: object
                            required:
                              - metric
                            properties:
                              metric:
                                description: "Metric that is compared between the changed seats and the others, over the same views. FinalityLatency: time from proposal to finality. ViewTimeouts: views that timed out. MissedVotes: blocks without a vote. ExecutionLag: blocks not executed yet. Rejections: messages not accepted."
                                type: string
                                enum:
                                  - FinalityLatency
                                  - ViewTimeouts
                                  - MissedVotes
                                  - ExecutionLag
                                  - Rejections
                              maxIncreasePercent:
                                description: "How much worse than the others the changed seats may be, percent, with 95 % confidence. A proportion may always be one percentage point higher, and a lag one block. Default: `10`."
                                type: integer
                                format: int32
                                minimum: 0
                                maximum: 1000
                              minSamples:
                                description: "Minimum number of views for a comparison. With fewer the result is inconclusive, never a success. Default: `300`."
                                type: integer
                                format: int32
                                minimum: 30
                                maximum: 1000000
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - metric
                    rollbackWindowSeconds:
                      description: "How long the blue fleet keeps running after promotion, so that going back is quick, seconds. An open window can be made longer. 0 ends it, and removes the blues at once. Default: `86400`."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2592000
                    deadlineSeconds:
                      description: "How long a green fleet may take to be ready for promotion, seconds. After that it is removed. Default: `21600`."
                      type: integer
                      format: int32
                      minimum: 60
                      maximum: 2592000
                canary:
                  description: "Trial of settings or an image on a few seats. Default: none."
                  type: object
                  required:
                    - seats
                  properties:
                    seats:
                      description: Number of seats that run with the overrides. Together they may hold at most F power.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 85
                    overrides:
                      description: Settings that differ on these seats.
                      type: object
                      properties:
                        image:
                          description: Image override for these seats.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-zA-Z0-9][a-zA-Z0-9._:/-]*(@sha256:[0-9a-f]{64})?$')
                              message: Must be an image reference such as registry.example.org/validator@sha256:… with a digest of 64 hexadecimal digits.
                        timeoutPolicy:
                          description: Timeout policy override for these seats.
                          type: string
                          enum:
                            - ema
                            - jacobson
                            - learned
                        minTimeout:
                          description: Minimum view timeout override for these seats, ms.
                          type: integer
                          format: int32
                          minimum: 10
                          maximum: 60000
                        logLevel:
                          description: "Lowest level that these seats log during the trial. Default: `debug`."
                          type: string
                          enum:
                            - trace
                            - debug
                            - info
                            - warn
                            - error
                        tracingPercent:
                          description: "Share of payments that these seats trace during the trial, percent. Default: `100`."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 100
                    durationSeconds:
                      description: "How long the trial runs before the verdict, seconds. Default: `3600`."
                      type: integer
                      format: int32
                      minimum: 60
                      maximum: 2592000
                    analysis:
                      description: 'Metrics that decide the trial. An inconclusive trial is aborted. Default: `[{"metric":"FinalityLatency","maxIncreasePercent":10,"minSamples":300},{"metric":"ViewTimeouts","maxIncreasePercent":10,"minSamples":300},{"metric":"MissedVotes","maxIncreasePercent":10,"minSamples":300}]`.'
                      type: array
                      minItems: 1
                      maxItems: 5
                      items:
                        type: object
                        required:
                          - metric
                        properties:
                          metric:
                            description: "Metric that is compared between the changed seats and the others, over the same views. FinalityLatency: time from proposal to finality. ViewTimeouts: views that timed out. MissedVotes: blocks without a vote. ExecutionLag: blocks not executed yet. Rejections: messages not accepted."
                            type: string
                            enum:
                              - FinalityLatency
                              - ViewTimeouts
                              - MissedVotes
                              - ExecutionLag
                              - Rejections
                          maxIncreasePercent:
                            description: "How much worse than the others the changed seats may be, percent, with 95 % confidence. A proportion may always be one percentage point higher, and a lag one block. Default: `10`."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          minSamples:
                            description: "Minimum number of views for a comparison. With fewer the result is inconclusive, never a success. Default: `300`."
                            type: integer
                            format: int32
                            minimum: 30
                            maximum: 1000000
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - metric
                    description:
                      description: Human-readable purpose of the trial.
                      type: string
                      maxLength: 280
                outgoing:
                  description: "How every component reaches servers outside the swarm (docs/operations/outgoing.md). Default: directly, and trusting the public authorities."
                  type: object
                  properties:
                    trustedAuthorities:
                      description: Certificate authorities that outgoing connections trust beside the public ones. They admit no client, and vouch for no screening service. New contents apply without a restart.
                      type: array
                      maxItems: 8
                      items:
                        type: object
                        properties:
                          secretName:
                            description: Secret with the certificates.
                            type: string
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            maxLength: 253
                          configMapName:
                            description: ConfigMap with the certificates.
                            type: string
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            maxLength: 253
                          key:
                            description: "Key that holds one or more certificates in PEM. That of a Secret must end in `.crt`. Default: `ca.crt`."
                            type: string
                            pattern: ^[A-Za-z0-9_-][A-Za-z0-9._-]*$
                            maxLength: 253
                        x-kubernetes-validations:
                          - rule: has(self.secretName) != has(self.configMapName)
                            message: Set exactly one of secretName and configMapName.
                          - rule: "!has(self.secretName) || !has(self.key) || self.key.endsWith('.crt')"
                            message: The key of a Secret must end in .crt. Rename it, or use a ConfigMap.
                            fieldPath: .key
                      x-kubernetes-list-type: atomic
                    proxy:
                      description: "Proxy for buckets, the token service, KMS, webhooks, screening services and monitoring. Traffic between validators, also those of other sites, never uses it. Default: none."
                      type: object
                      required:
                        - url
                      properties:
                        url:
                          description: URL of a proxy that takes CONNECT. The operator's administrator must allow it.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^https?:\\/\\/([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+\\])(:[0-9]{1,5})?\\/?$')
                              message: Must be an http or https URL without credentials or path.
                        noProxy:
                          description: "Servers that are reached directly, as in NO_PROXY: domains, addresses and ranges. Loopback, names without a dot, `.svc` and `.cluster.local` always are."
                          type: array
                          maxItems: 64
                          items:
                            type: string
                            pattern: ^[A-Za-z0-9*.:/[\]_-]+$
                            maxLength: 253
                          x-kubernetes-list-type: atomic
                        credentialsSecret:
                          description: "Secret with `username` and `password` for the proxy. Default: none are sent."
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    workloadIdentity:
                      description: How a pod exchanges a token of its ServiceAccount for the roles in `objectStores` and `kms`.
                      type: object
                      properties:
                        audience:
                          description: "Audience of the pods' tokens. The operator's administrator must allow it. Default: `sts.amazonaws.com`."
                          type: string
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: self.matches('^[!-~]+$')
                              message: Must be an audience without spaces.
                        tokenService:
                          description: "URL of the service that answers AssumeRoleWithWebIdentity. The operator's administrator must allow it. Default: AWS STS in the region of the bucket or key."
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^(https:\\/\\/[A-Za-z0-9.:[\\]-]+|http:\\/\\/(127\\.0\\.0\\.1|localhost)(:[0-9]{1,5})?)(\\/[A-Za-z0-9._~/-]*)?$')
                              message: Must be an https URL without credentials, or http on the loopback address.
                    kms:
                      description: Access to keys in AWS KMS (docs/operations/hardware-keys.md).
                      type: object
                      properties:
                        endpoint:
                          description: "URL of KMS. The operator's administrator must allow it. Default: that of the key's region at AWS."
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^(https:\\/\\/[A-Za-z0-9.:[\\]-]+|http:\\/\\/(127\\.0\\.0\\.1|localhost)(:[0-9]{1,5})?)(\\/[A-Za-z0-9._~/-]*)?$')
                              message: Must be an https URL without credentials, or http on the loopback address.
                        gatewayRoleArn:
                          description: "Role of the gateways, which sign with the banks' keys. Default: the identity that the platform gives their ServiceAccount."
                          type: string
                          pattern: ^arn:[A-Za-z0-9:/_+=,.@-]+$
                          maxLength: 512
                        validatorRoleArn:
                          description: "Role of the validators, for the wrapping key. Default: the identity that the platform gives their ServiceAccount."
                          type: string
                          pattern: ^arn:[A-Za-z0-9:/_+=,.@-]+$
                          maxLength: 512
                        archiverRoleArn:
                          description: "Role of the archivers that keep keys on a volume, for the wrapping key. Default: the identity that the platform gives their ServiceAccount."
                          type: string
                          pattern: ^arn:[A-Za-z0-9:/_+=,.@-]+$
                          maxLength: 512
                objectStores:
                  description: Buckets, to which `checkpoints`, `archive` and `restoreFrom` refer by name. A pod gets the credentials of only those that it uses.
                  type: array
                  maxItems: 40
                  items:
                    type: object
                    required:
                      - name
                      - bucket
                    properties:
                      name:
                        description: Name by which other fields refer to the store.
                        type: string
                        maxLength: 40
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                            message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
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
                          days:
                            description: How long a written object is protected from deletion, days.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 36500
                    x-kubernetes-validations:
                      - rule: has(self.endpoint) || (has(self.region) && self.region != '')
                        message: The store has no address. Set region for AWS, or endpoint for another store.
                      - rule: "!has(self.roleArn) || !has(self.credentialsSecret)"
                        message: A store takes either a role or static keys. Remove roleArn or credentialsSecret.
                        fieldPath: .roleArn
                      - rule: "!has(self.prefix) || !self.prefix.matches('(archive/v1|data-keys|erased|begun|chunks|manifests|verified|[./]|audit/[0-9a-f]{64})/')"
                        message: This prefix could lead into an archive, a key store, an audit trail or a checkpoint. Choose one without archive/v1/, data-keys/, erased/, begun/, chunks/, manifests/, verified/, audit/CHAIN/, ./ and //.
                        fieldPath: .prefix
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                checkpoints:
                  description: "Checkpoints kept outside the validators' volumes. Default: none."
                  type: object
                  required:
                    - destination
                  properties:
                    schedule:
                      description: "When checkpoints are made, as five cron fields in UTC. Default: at no fixed times."
                      type: string
                      maxLength: 100
                      x-kubernetes-validations:
                        - rule: self.matches('^(\\*|([1-5]?[0-9])(-([1-5]?[0-9]))?)(\\/([1-9]|[1-5][0-9]|60))?(,(\\*|([1-5]?[0-9])(-([1-5]?[0-9]))?)(\\/([1-9]|[1-5][0-9]|60))?)* (\\*|(1?[0-9]|2[0-3])(-(1?[0-9]|2[0-3]))?)(\\/([1-9]|1[0-9]|2[0-4]))?(,(\\*|(1?[0-9]|2[0-3])(-(1?[0-9]|2[0-3]))?)(\\/([1-9]|1[0-9]|2[0-4]))?)* (\\*|([1-9]|[12][0-9]|3[01])(-([1-9]|[12][0-9]|3[01]))?)(\\/([1-9]|[12][0-9]|3[01]))?(,(\\*|([1-9]|[12][0-9]|3[01])(-([1-9]|[12][0-9]|3[01]))?)(\\/([1-9]|[12][0-9]|3[01]))?)* (\\*|([1-9]|1[0-2])(-([1-9]|1[0-2]))?)(\\/([1-9]|1[0-2]))?(,(\\*|([1-9]|1[0-2])(-([1-9]|1[0-2]))?)(\\/([1-9]|1[0-2]))?)* (\\*|([0-7])(-([0-7]))?)(\\/([1-7]))?(,(\\*|([0-7])(-([0-7]))?)(\\/([1-7]))?)*$') && self.findAll('[0-9]+-[0-9]+').all(range, int(range.split('-')[0]) <= int(range.split('-')[1]))
                          message: "Must be a schedule of five fields in UTC: minute, hour, day of month, month, day of week, such as 0 */6 * * *."
                    everyBlocks:
                      description: "Number of blocks after which a checkpoint is made, or of seconds if blocks are rarer. Default: not by number of blocks."
                      type: integer
                      format: int32
                      minimum: 100
                      maximum: 1000000000
                    destination:
                      description: "Where checkpoints are written: exactly one of pvc and objectStore."
                      type: object
                      properties:
                        pvc:
                          description: Volume in the cluster.
                          type: object
                          properties:
                            size:
                              description: "Size of the volume. Default: `50Gi`."
                              type: string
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
                        objectStore:
                          description: Name of an entry of `objectStores`.
                          type: string
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                              message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                    retention:
                      description: "How many checkpoints made by `schedule` or `everyBlocks` are kept. Older ones are deleted. Default: `14`."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                    maxAgeSeconds:
                      description: "Maximum age of the newest verified checkpoint, seconds. Beyond it the condition CheckpointFresh is False. Default: `90000`."
                      type: integer
                      format: int32
                      minimum: 300
                      maximum: 31536000
                    verifyByRestore:
                      description: "Whether each checkpoint is verified: restored into a scratch validator that replays blocks up to a later certified state root. Default: `true`."
                      type: boolean
                    podTemplate:
                      description: Pods that write, verify and restore checkpoints. Without `resources` they get those of validators. Without `checkpoints` they get the validators' template, except for its sidecars.
                      type: object
                      properties:
                        labels:
                          description: Labels of the pods, which override those of `inheritedMetadata`.
                          type: object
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
                          maxProperties: 32
                          additionalProperties:
                            type: string
                            maxLength: 16384
                        resources:
                          description: "Requests and limits of the pods' own container. Default: requests as in docs/operations/sizing.md."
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
                        nodeSelector:
                          description: Labels of the nodes on which the pods may run.
                          type: object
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
                                  - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$') && self != 'checkpoint'
                                    message: "Must be lower-case letters, digits and dashes, and not checkpoint: that is the operator's."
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
                archive:
                  description: "Archive of settled payments (docs/operations/archive.md). It cannot be removed again. Default: none; payments are known only while validators keep them."
                  type: object
                  required:
                    - destination
                  properties:
                    destination:
                      description: "Where the archive is written: exactly one of pvc and objectStore."
                      type: object
                      properties:
                        pvc:
                          description: Volume in the cluster.
                          type: object
                          properties:
                            size:
                              description: "Size of the volume. Default: `50Gi`."
                              type: string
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
                        objectStore:
                          description: Name of an entry of `objectStores`.
                          type: string
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                              message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                    keyStore:
                      description: Entry of `objectStores` for the keys of personal data and the signing key, required with an object store. Give it credentials of its own. Erasure deletes from it, so it must have no `objectLock` and no default retention. With pvc the keys are on the volume by default.
                      type: string
                      maxLength: 40
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                          message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                    second:
                      description: "Second destination, which keeps payments going while the first is away, and fills it afterwards. It has an archiver of its own, unless the first is a pvc. It gets the same personal data, so a zone's must be inside the zone. Default: none."
                      type: object
                      required:
                        - objectStore
                        - keyStore
                      properties:
                        objectStore:
                          description: Entry of `objectStores` for a second complete archive.
                          type: string
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                              message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                        keyStore:
                          description: Entry of `objectStores` for its keys.
                          type: string
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                              message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                    zones:
                      description: Stores inside residency zones, for their private payloads. Each gets an archiver in the zone's regions. With an object store, every zone of an institution needs an entry; with pvc, it gets a volume by default.
                      type: array
                      default: []
                      maxItems: 8
                      items:
                        type: object
                        required:
                          - name
                          - destination
                        properties:
                          name:
                            description: Name of the residency zone.
                            type: string
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z][A-Z0-9-]{0,31}$')
                                message: Must be upper-case, such as EU.
                          destination:
                            description: "Where the archive is written: exactly one of pvc and objectStore."
                            type: object
                            properties:
                              pvc:
                                description: Volume in the cluster.
                                type: object
                                properties:
                                  size:
                                    description: "Size of the volume. Default: `50Gi`."
                                    type: string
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
                              objectStore:
                                description: Name of an entry of `objectStores`.
                                type: string
                                maxLength: 40
                                x-kubernetes-validations:
                                  - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                                    message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                          keyStore:
                            description: Entry of `objectStores` for the keys of personal data and the signing key, required with an object store. Give it credentials of its own. Erasure deletes from it, so it must have no `objectLock` and no default retention. With pvc the keys are on the volume by default.
                            type: string
                            maxLength: 40
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                                message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                          second:
                            description: "Second destination, which keeps payments going while the first is away, and fills it afterwards. It has an archiver of its own, unless the first is a pvc. It gets the same personal data, so a zone's must be inside the zone. Default: none."
                            type: object
                            required:
                              - objectStore
                              - keyStore
                            properties:
                              objectStore:
                                description: Entry of `objectStores` for a second complete archive.
                                type: string
                                maxLength: 40
                                x-kubernetes-validations:
                                  - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                                    message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                              keyStore:
                                description: Entry of `objectStores` for its keys.
                                type: string
                                maxLength: 40
                                x-kubernetes-validations:
                                  - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                                    message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                          serviceAccountName:
                            description: "ServiceAccount of the zone's archiver, so that only it can assume the roles of the zone's stores. Default: that of `archive.podTemplate`."
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                                message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    intervalSeconds:
                      description: "Time between two writes of new blocks, seconds. The default leaves a write 15 seconds, so that a restore loses less than a minute. Default: `45`."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 300
                    auditGigabytes:
                      description: "Size beyond which a filed audit trail loses its oldest records, for a store without lifecycle rules. At least one more than `audit.gigabytes` is kept, and what the chain's control `trailGigabytes` demands, which begins with this value. Default: no limit."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 20
                    podTemplate:
                      description: Pods of the archivers. That of a zone runs in the zone's regions, whatever `nodeSelector` and `affinity` say.
                      type: object
                      properties:
                        labels:
                          description: Labels of the pods, which override those of `inheritedMetadata`.
                          type: object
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
                          maxProperties: 32
                          additionalProperties:
                            type: string
                            maxLength: 16384
                        resources:
                          description: "Requests and limits of the pods' own container. Default: requests as in docs/operations/sizing.md."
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
                        nodeSelector:
                          description: Labels of the nodes on which the pods may run.
                          type: object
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
                                  - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$') && self != 'archiver'
                                    message: "Must be lower-case letters, digits and dashes, and not archiver: that is the operator's."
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
                restoreFrom:
                  description: "Checkpoint from which the chain starts; the operator then waits for `swarm site join` (docs/operations/checkpoints.md). Default: a new chain."
                  type: object
                  properties:
                    checkpoint:
                      description: SwarmCheckpoint in the same namespace.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    objectStore:
                      description: Entry of `objectStores` that holds the checkpoint.
                      type: string
                      maxLength: 40
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
                          message: Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.
                    manifest:
                      description: Key of the checkpoint's manifest in that store.
                      type: string
                      maxLength: 1024
                    height:
                      description: "Highest block to keep, such as the last one before a faulty release. Later payments are undone. Default: the archive's last block."
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 9007199254740991
                capacity:
                  description: Load from which default memory requests and volumes are computed (docs/operations/sizing.md).
                  type: object
                  properties:
                    paymentsPerDay:
                      description: "Payments of a busy day, rejected ones included. A new chain divides it into the banks' shares. Later, raise it here before governance does with `set-capacity`. Default: `100000`."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2000000000
                    duplicateWindowDays:
                      description: "Duplicate window for which defaults are computed, days. Raise it before governance raises the window. Default: `genesis.duplicateWindowDays`."
                      type: integer
                      format: int32
                      minimum: 3
                      maximum: 30
                storage:
                  description: Volumes of the validators.
                  type: object
                  properties:
                    size:
                      description: "Size of each validator's volume. Existing ones grow, but do not shrink. Default: what `capacity` needs, at least 20Gi."
                      type: string
                      maxLength: 15
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$') && quantity(self).compareTo(quantity('1Gi')) >= 0
                          message: Must be a quantity of at least 1Gi, such as 20Gi.
                    storageClassName:
                      description: "StorageClass of the volumes. After a change, seats on another class are replaced one at a time. Default: the cluster's default class."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    retainPolicy:
                      description: "What happens to the volumes of validators and the netting writer when the swarm is deleted. Default: `Retain`."
                      type: string
                      enum:
                        - Retain
                        - Delete
                    wrappingKeySecretName:
                      description: "Secret of your own with the key that wraps the keys on validators' and archivers' volumes. `wrapping.key`: 64 hexadecimal digits, or the ARN of an ed25519 key in AWS KMS. `wrapping.key.previous`: the former key, during a rotation. Default: `<swarm>-wrapping-key`, which the operator generates for a new swarm and never deletes."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                podTemplate:
                  description: Pods of the validators. Their placement adds to that of `regions` and `placement`.
                  type: object
                  properties:
                    labels:
                      description: Labels of the pods, which override those of `inheritedMetadata`.
                      type: object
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
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 16384
                    resources:
                      description: "Requests and limits of the pods' own container. Default: requests as in docs/operations/sizing.md."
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
                              x-kubernetes-validations:
                                - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                  message: Must be a quantity such as 500m, 2 or 4Gi.
                            memory:
                              description: Memory in bytes, such as 2Gi.
                              x-kubernetes-int-or-string: true
                              anyOf:
                                - type: integer
                                - type: string
                              x-kubernetes-validations:
                                - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                  message: Must be a quantity such as 500m, 2 or 4Gi.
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
                              x-kubernetes-validations:
                                - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                  message: Must be a quantity such as 500m, 2 or 4Gi.
                            memory:
                              description: Memory in bytes, such as 2Gi.
                              x-kubernetes-int-or-string: true
                              anyOf:
                                - type: integer
                                - type: string
                              x-kubernetes-validations:
                                - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                  message: Must be a quantity such as 500m, 2 or 4Gi.
                    nodeSelector:
                      description: Labels of the nodes on which the pods may run.
                      type: object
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
                              - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$') && self != 'validator'
                                message: "Must be lower-case letters, digits and dashes, and not validator: that is the operator's."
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
                    env:
                      description: Variables that tune the validators' runtime. Other names are not allowed, because libraries read some to load code or to choose a proxy.
                      type: array
                      maxItems: 5
                      items:
                        type: object
                        required:
                          - name
                          - value
                        properties:
                          name:
                            description: Name of the variable.
                            type: string
                            enum:
                              - TZ
                              - UV_THREADPOOL_SIZE
                              - MALLOC_ARENA_MAX
                              - MALLOC_MMAP_THRESHOLD_
                              - MALLOC_TRIM_THRESHOLD_
                          value:
                            description: Value of the variable.
                            type: string
                            maxLength: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                inheritedMetadata:
                  description: Labels and annotations of all objects that the operator makes for the swarm, pods included.
                  type: object
                  properties:
                    labels:
                      description: Labels of every object. The operator's own cannot be overridden.
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$')
                            message: "Must be the value of a label: at most 63 letters, digits, dots, dashes and underscores."
                    annotations:
                      description: Annotations of every object, of those that the installation allows.
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 16384
                imagePullSecrets:
                  description: Secrets with which the image is pulled.
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: Name of the Secret.
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                            message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                exposure:
                  description: How other members reach the seats.
                  type: object
                  properties:
                    type:
                      description: "Type of the Service that each seat gets for other sites. ClusterIP: only seats in `announce` get one, for a TCPRoute. Default: `ClusterIP`."
                      type: string
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                    annotations:
                      description: Annotations of the Service.
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 16384
                    loadBalancerSourceRanges:
                      description: "Networks from which the load balancer accepts connections, if its provider supports that. Only with LoadBalancer. Default: every address."
                      type: array
                      minItems: 1
                      maxItems: 128
                      items:
                        type: string
                        maxLength: 43
                        x-kubernetes-validations:
                          - rule: self.matches('^[0-9a-f.:]+[/][0-9]+$') && isCIDR(self) && cidr(self) == cidr(self).masked()
                            message: Must be the first address of a network with its prefix length, such as 192.0.2.0/24 or 2001:db8::/32.
                      x-kubernetes-list-type: set
                    loadBalancerClass:
                      description: "Which controller provides the load balancer. Only with LoadBalancer. An existing load balancer keeps its class until you delete its Service. Default: the cluster's own."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*[/])?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$')
                          message: Must be the name of a class, such as service.k8s.aws/nlb.
                    externalTrafficPolicy:
                      description: "Local: only nodes with a pod of the Service take connections from outside, and the pod sees the client's address. Not with ClusterIP. Default: Cluster."
                      type: string
                      enum:
                        - Cluster
                        - Local
                    port:
                      description: "Port on which members connect to each other. Default: `7100`."
                      type: integer
                      format: int32
                      minimum: 1024
                      maximum: 65535
                    announce:
                      description: "Addresses that are published on the chain. Default: those of the seats' load balancers."
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        required:
                          - seat
                          - host
                        properties:
                          seat:
                            description: Name of the seat, such as quickstart-eu-west-0.
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$')
                                message: Must be the name of a seat.
                          host:
                            description: DNS name or IP address at which other sites reach the seat.
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches('^([a-z0-9]([a-z0-9.-]*[a-z0-9])?|[0-9a-f]*:[0-9a-f]*:[0-9a-f:]+)$')
                                message: Must be a DNS name or an IP address in lower case, without a port.
                          port:
                            description: "Port for other members. Default: that of the seat's Service."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 65535
                          rpcPort:
                            description: "Port for other sites' gateways, archivers and operators. Default: that of the seat's Service."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 65535
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - seat
                  x-kubernetes-validations:
                    - rule: "!has(self.loadBalancerSourceRanges) || self.?type.orValue('') == 'LoadBalancer'"
                      message: Only a load balancer has this. Set type to LoadBalancer, or remove it.
                      fieldPath: .loadBalancerSourceRanges
                    - rule: "!has(self.loadBalancerClass) || self.?type.orValue('') == 'LoadBalancer'"
                      message: Only a load balancer has this. Set type to LoadBalancer, or remove it.
                      fieldPath: .loadBalancerClass
                    - rule: "!has(self.externalTrafficPolicy) || self.?type.orValue('ClusterIP') != 'ClusterIP'"
                      message: A ClusterIP Service gets no traffic from outside. Set type to LoadBalancer or NodePort, or remove it.
                      fieldPath: .externalTrafficPolicy
                gateway:
                  description: ISO 20022 gateways, which run as a Deployment without volumes.
                  type: object
                  default: {}
                  properties:
                    replicas:
                      description: "Number of the default gateways, which serve the banks that are in no group. With a single one banks cannot submit while it is evicted or its node fails. Default: `2`."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 50
                    port:
                      description: "Port on which a gateway listens. Default: 8443; on the devnet, the first port of the swarm's range."
                      type: integer
                      format: int32
                      minimum: 1024
                      maximum: 65535
                    grpcPort:
                      description: "Port of a gateway's gRPC service. Default: 8444; on the devnet, the third port of the swarm's range."
                      type: integer
                      format: int32
                      minimum: 1024
                      maximum: 65535
                    groups:
                      description: Further sets of gateways, each with the keys and payments of only those `institutions` that name it (docs/operations/gateway-groups.md). Together they have at most 1000 replicas.
                      type: array
                      maxItems: 100
                      items:
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: Its Deployment and Service are named `<swarm>-gateway-<name>`. Neither `default` nor `green`.
                            type: string
                            maxLength: 14
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z][a-z0-9]{0,13}$')
                                message: Must be at most 14 lower-case letters and digits, and start with a letter.
                          replicas:
                            description: "Number of its gateways. None runs while the group has no bank. Default: `2`."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 50
                          service:
                            description: How the group's banks reach it, on the ports 8443 and 8444.
                            type: object
                            properties:
                              type:
                                description: "Type of the group's Service. Default: `ClusterIP`."
                                type: string
                                enum:
                                  - ClusterIP
                                  - NodePort
                                  - LoadBalancer
                              annotations:
                                description: Annotations of the Service.
                                type: object
                                maxProperties: 32
                                additionalProperties:
                                  type: string
                                  maxLength: 16384
                              loadBalancerSourceRanges:
                                description: "Networks from which the load balancer accepts connections, if its provider supports that. Only with LoadBalancer. Default: every address."
                                type: array
                                minItems: 1
                                maxItems: 128
                                items:
                                  type: string
                                  maxLength: 43
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[0-9a-f.:]+[/][0-9]+$') && isCIDR(self) && cidr(self) == cidr(self).masked()
                                      message: Must be the first address of a network with its prefix length, such as 192.0.2.0/24 or 2001:db8::/32.
                                x-kubernetes-list-type: set
                              loadBalancerClass:
                                description: "Which controller provides the load balancer. Only with LoadBalancer. An existing load balancer keeps its class until you delete its Service. Default: the cluster's own."
                                type: string
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*[/])?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$')
                                    message: Must be the name of a class, such as service.k8s.aws/nlb.
                              externalTrafficPolicy:
                                description: "Local: only nodes with a pod of the Service take connections from outside, and the pod sees the client's address. Not with ClusterIP. Default: Cluster."
                                type: string
                                enum:
                                  - Cluster
                                  - Local
                            x-kubernetes-validations:
                              - rule: "!has(self.loadBalancerSourceRanges) || self.?type.orValue('') == 'LoadBalancer'"
                                message: Only a load balancer has this. Set type to LoadBalancer, or remove it.
                                fieldPath: .loadBalancerSourceRanges
                              - rule: "!has(self.loadBalancerClass) || self.?type.orValue('') == 'LoadBalancer'"
                                message: Only a load balancer has this. Set type to LoadBalancer, or remove it.
                                fieldPath: .loadBalancerClass
                              - rule: "!has(self.externalTrafficPolicy) || self.?type.orValue('ClusterIP') != 'ClusterIP'"
                                message: A ClusterIP Service gets no traffic from outside. Set type to LoadBalancer or NodePort, or remove it.
                                fieldPath: .externalTrafficPolicy
                          tls:
                            description: "Certificate that the group presents to its banks. Default: its own, from `spec.tls`."
                            type: object
                            required:
                              - secretName
                            properties:
                              secretName:
                                description: Secret of type kubernetes.io/tls.
                                type: string
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                                    message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    netting:
                      description: Runs the netting writer of the institutions that are in a netting group, as the StatefulSet `<swarm>-writer`. Their payments then depend on that pod.
                      type: object
                      properties:
                        reconciledUntil:
                          description: "For recovery: the writer skips cycles up to this UTC time that it cannot rebuild. A bank that may have paid in such a cycle gets 410 for every new pacs.008 until the duplicate window after that cycle has passed."
                          type: string
                          pattern: ^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$
                          maxLength: 20
                        storage:
                          description: The writer's volume, with the banks' journals. `storage.retainPolicy` applies to it too.
                          type: object
                          properties:
                            size:
                              description: "Size of the volume. An existing one grows, but does not shrink. Default: `2Gi`."
                              type: string
                              maxLength: 15
                              x-kubernetes-validations:
                                - rule: self.matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$') && quantity(self).compareTo(quantity('1Gi')) >= 0
                                  message: Must be a quantity of at least 1Gi, such as 20Gi.
                            storageClassName:
                              description: "StorageClass of the volume. Only a class whose volumes can move to another node lets the writer survive the loss of its node. Default: `storage.storageClassName`."
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                                  message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                    service:
                      description: How clients reach the gateways.
                      type: object
                      properties:
                        type:
                          description: "Type of the gateways' Service. Default: `ClusterIP`."
                          type: string
                          enum:
                            - ClusterIP
                            - NodePort
                            - LoadBalancer
                        annotations:
                          description: Annotations of the Service.
                          type: object
                          maxProperties: 32
                          additionalProperties:
                            type: string
                            maxLength: 16384
                        loadBalancerSourceRanges:
                          description: "Networks from which the load balancer accepts connections, if its provider supports that. Only with LoadBalancer. Default: every address."
                          type: array
                          minItems: 1
                          maxItems: 128
                          items:
                            type: string
                            maxLength: 43
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9a-f.:]+[/][0-9]+$') && isCIDR(self) && cidr(self) == cidr(self).masked()
                                message: Must be the first address of a network with its prefix length, such as 192.0.2.0/24 or 2001:db8::/32.
                          x-kubernetes-list-type: set
                        loadBalancerClass:
                          description: "Which controller provides the load balancer. Only with LoadBalancer. An existing load balancer keeps its class until you delete its Service. Default: the cluster's own."
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*[/])?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$')
                              message: Must be the name of a class, such as service.k8s.aws/nlb.
                        externalTrafficPolicy:
                          description: "Local: only nodes with a pod of the Service take connections from outside, and the pod sees the client's address. Not with ClusterIP. Default: Cluster."
                          type: string
                          enum:
                            - Cluster
                            - Local
                      x-kubernetes-validations:
                        - rule: "!has(self.loadBalancerSourceRanges) || self.?type.orValue('') == 'LoadBalancer'"
                          message: Only a load balancer has this. Set type to LoadBalancer, or remove it.
                          fieldPath: .loadBalancerSourceRanges
                        - rule: "!has(self.loadBalancerClass) || self.?type.orValue('') == 'LoadBalancer'"
                          message: Only a load balancer has this. Set type to LoadBalancer, or remove it.
                          fieldPath: .loadBalancerClass
                        - rule: "!has(self.externalTrafficPolicy) || self.?type.orValue('ClusterIP') != 'ClusterIP'"
                          message: A ClusterIP Service gets no traffic from outside. Set type to LoadBalancer or NodePort, or remove it.
                          fieldPath: .externalTrafficPolicy
                    institutions:
                      description: "Institutions that the gateways serve in addition to `genesis.institutions`: those that governance admitted later (`swarm governance propose`). Their keys are in the same Secret. An institution of genesis may be listed to give it a group, another residency zone, screening or a webhook. Once the chain runs, a change of these or of `signedHeaders` applies only when the bank's controls permit it (docs/operations/controls.md)."
                      type: array
                      default: []
                      maxItems: 500
                      items:
                        type: object
                        required:
                          - bic
                        properties:
                          bic:
                            description: BIC, 11 characters.
                            type: string
                            maxLength: 11
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}[A-Z0-9]{3}$')
                                message: Must be a BIC of 11 characters, such as QSWADEFFXXX.
                          zone:
                            description: "Residency zone of the institution's private data. Default: that of `genesis.institutions`, else none."
                            type: string
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z][A-Z0-9-]{0,31}$')
                                message: Must be upper-case, such as EU.
                          group:
                            description: "Name of the entry in `gateway.groups` whose gateways serve the institution. Default: the default gateways."
                            type: string
                            maxLength: 14
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z][a-z0-9]{0,13}$')
                                message: Must be at most 14 lower-case letters and digits, and start with a letter.
                          profile:
                            description: "Scheme whose forms the institution's reports and deliveries have, the same at all its gateways. Default: plain ISO 20022."
                            type: string
                            enum:
                              - SCTInst
                              - FedNow
                              - Fedwire
                              - T2
                          signedHeaders:
                            description: Refuses every document of the institution without a valid signature in its header.
                            type: object
                            required:
                              - form
                              - certificates
                            properties:
                              form:
                                description: The one form of XML signature that is accepted.
                                type: string
                                enum:
                                  - ExclusiveRSA
                                  - InclusiveRSA
                                  - C14N11RSA
                                  - ExclusiveECDSA
                                  - ThreeReferencesRSA
                              certificates:
                                description: The signers' own certificates, PEM. List the old and the new one during a rotation.
                                type: array
                                minItems: 1
                                maxItems: 4
                                items:
                                  type: string
                                  pattern: ^-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*$
                                  maxLength: 4096
                                x-kubernetes-list-type: atomic
                          maxEntryBytes:
                            description: "Largest feed entry and webhook body that the institution takes, in bytes of JSON, the same at all its gateways. If one payment alone is larger, the feed still delivers it whole, and a webhook is told where to fetch it. Default: 100000."
                            type: integer
                            format: int32
                            minimum: 16000
                            maximum: 3145728
                          screening:
                            description: Asks the institution's sanctions screening about each payment before it is signed.
                            type: object
                            required:
                              - url
                            properties:
                              url:
                                description: URL of the service; plain HTTP only to 127.0.0.1, and without sidecars. The operator's administrator must allow it.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches('^(https:\\/\\/|http:\\/\\/127\\.0\\.0\\.1:)[^\\s#@]+$')
                                    message: Must be an https URL without credentials.
                              secretName:
                                description: Secret with the gateways' client certificate (`tls.crt`, `tls.key`), the service's authority (`ca.crt`), or both. Without `ca.crt`, only public authorities count. While it is missing, the service counts as out.
                                type: string
                                pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                maxLength: 253
                              deadlineMs:
                                description: "How long one request about up to 500 payments may take. Default: 5000."
                                type: integer
                                format: int32
                                minimum: 10
                                maximum: 30000
                              onOutage:
                                description: "Without a valid answer in time, `Refuse` answers the document with 503, and `Hold` keeps its payments for the desk. Default: `Refuse`."
                                type: string
                                enum:
                                  - Refuse
                                  - Hold
                              instant:
                                description: "Screens SCT Inst payments too. Regulation (EU) 2024/886 forbids that for the EU's own sanctions. Default: false."
                                type: boolean
                          webhook:
                            description: Pushes the institution's feeds, signed with `<BIC>.webhook` from the Secret `<swarm>-institutions`. Needs the objects in manifests/webhooks.yaml.
                            type: object
                            properties:
                              url:
                                description: URL to which each settled payment and each report is posted. The operator's administrator must allow it.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches('^https?:\\/\\/[^\\s#@]+$')
                                    message: Must be an http or https URL without credentials.
                              requestsUrl:
                                description: URL to which each held instant payment is posted, and which responds with a pacs.002. The operator's administrator must allow it.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches('^https?:\\/\\/[^\\s#@]+$')
                                    message: Must be an http or https URL without credentials.
                              maxOpenRequests:
                                description: "Most requests of one gateway that wait for a response from `requestsUrl`. One sender gets at most half. Default: 256."
                                type: integer
                                format: int32
                                minimum: 2
                                maximum: 4096
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - bic
                    schemeReleases:
                      description: Releases of payment schemes' rules, which override the built-in ones from their first day on.
                      type: object
                      properties:
                        checkedUntil:
                          description: "The day up to which you know that the schemes change no other rules, YYYY-MM-DD. The alert RenewalDue asks for the next check 60 days before it. Default: the day up to which this release knows that."
                          type: string
                          pattern: ^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$
                          maxLength: 10
                        payments:
                          description: Changes to the rules by which payments are checked.
                          type: array
                          maxItems: 32
                          items:
                            type: object
                            required:
                              - scheme
                              - release
                              - source
                              - rules
                            properties:
                              scheme:
                                description: The scheme that payments name. `SCTInst` also has the rules of `SCT`.
                                type: string
                                enum:
                                  - SCTInst
                                  - FedNow
                                  - Instant
                                  - SCT
                              release:
                                description: The release's name or version.
                                type: string
                                minLength: 1
                                maxLength: 64
                              source:
                                description: The document that states these rules.
                                type: string
                                minLength: 1
                                maxLength: 256
                              from:
                                description: "The first settlement date that it applies to, YYYY-MM-DD. Default: all dates."
                                type: string
                                pattern: ^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$
                                maxLength: 10
                              rules:
                                description: The rules that it changes.
                                type: object
                                properties:
                                  timeLimitMs:
                                    description: Time within which an instant payment settles. Not for `SCT`.
                                    type: integer
                                    format: int32
                                    minimum: 1000
                                    maximum: 60000
                                  maxPayments:
                                    description: Most payments in a file.
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 1000000
                                  currencies:
                                    description: The currencies in which a payment may settle.
                                    type: array
                                    minItems: 1
                                    maxItems: 32
                                    items:
                                      type: string
                                      pattern: ^[A-Z]{3}$
                                      maxLength: 3
                                    x-kubernetes-list-type: atomic
                                  maxAmount:
                                    description: Largest payment, in the major unit of its currency, such as `100000.00`.
                                    type: string
                                    pattern: ^[0-9]{1,18}([.][0-9]{1,5})?$
                                    maxLength: 24
                                  chargeBearer:
                                    description: The only `ChrgBr`.
                                    type: string
                                    enum:
                                      - DEBT
                                      - CRED
                                      - SHAR
                                      - SLEV
                                  requiredElements:
                                    description: Elements that each payment must have.
                                    type: array
                                    maxItems: 8
                                    items:
                                      type: string
                                      enum:
                                        - PmtId/UETR
                                        - PmtId/TxId
                                        - AccptncDtTm
                                        - DbtrAcct/Id/IBAN
                                        - CdtrAcct/Id/IBAN
                                    x-kubernetes-list-type: atomic
                                  ibanCountries:
                                    description: The countries that the debtor's and the creditor's IBAN may have.
                                    type: array
                                    maxItems: 256
                                    items:
                                      type: string
                                      pattern: ^[A-Z]{2}$
                                      maxLength: 2
                                    x-kubernetes-list-type: atomic
                                  maxNameLength:
                                    description: Longest name of a party. Debtor and creditor then need one.
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 140
                                  maxAddressLines:
                                    description: Most `AdrLine` in an address.
                                    type: integer
                                    format: int32
                                    minimum: 0
                                    maximum: 7
                                  addresses:
                                    description: An address needs `TwnNm` and `Ctry`. With `AnyForm`, lines with at most a `Ctry` pass too.
                                    type: string
                                    enum:
                                      - AnyForm
                                      - Structured
                          x-kubernetes-list-type: atomic
                        profiles:
                          description: Changes to the forms of reports and deliveries.
                          type: array
                          maxItems: 32
                          items:
                            type: object
                            required:
                              - scheme
                              - release
                              - source
                              - rules
                            properties:
                              scheme:
                                description: The institutions' `profile`.
                                type: string
                                enum:
                                  - SCTInst
                                  - FedNow
                                  - Fedwire
                                  - T2
                              release:
                                description: The release's name or version.
                                type: string
                                minLength: 1
                                maxLength: 64
                              source:
                                description: The document that states these rules.
                                type: string
                                minLength: 1
                                maxLength: 256
                              from:
                                description: "The first day, in UTC, on which documents are so written. Default: at once."
                                type: string
                                pattern: ^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$
                                maxLength: 10
                              rules:
                                description: The rules that it changes.
                                type: object
                                properties:
                                  headerVersion:
                                    description: Version of the header. `SCTInst` has none.
                                    type: string
                                    enum:
                                      - head.001.001.01
                                      - head.001.001.02
                                      - head.001.001.03
                                      - head.001.001.04
                                  receiptVersion:
                                    description: Version of receipts.
                                    type: string
                                    enum:
                                      - camt.025.001.05
                                      - camt.025.001.07
                                  settledStatus:
                                    description: The status of a settled payment.
                                    type: string
                                    enum:
                                      - ACSC
                                      - ACCP
                                  returns:
                                    description: Whether the bank may return one payment in several parts.
                                    type: string
                                    enum:
                                      - One
                                      - Several
                                  reasonCodes:
                                    description: "The scheme's whole list of reasons. Any other is reported as `MS03`. Empty: ISO 20022's own codes."
                                    type: array
                                    maxItems: 128
                                    items:
                                      type: object
                                      required:
                                        - code
                                      properties:
                                        code:
                                          description: A code that the scheme admits in a `pacs.002`.
                                          type: string
                                          pattern: ^[A-Z0-9]{4}$
                                          maxLength: 4
                                        replaces:
                                          description: Other codes that are reported as this one.
                                          type: array
                                          maxItems: 32
                                          items:
                                            type: string
                                            pattern: ^[A-Z0-9]{4}$
                                            maxLength: 4
                                          x-kubernetes-list-type: atomic
                                    x-kubernetes-list-type: atomic
                          x-kubernetes-list-type: atomic
                    podTemplate:
                      description: Pods of all gateways and the netting writer. By default gateways are spread over zones and nodes, where possible. With webhooks their account is `<swarm>-webhooks`, or `<swarm>-webhooks-<group>`, and they take no sidecars.
                      type: object
                      properties:
                        labels:
                          description: Labels of the pods, which override those of `inheritedMetadata`.
                          type: object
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
                          maxProperties: 32
                          additionalProperties:
                            type: string
                            maxLength: 16384
                        resources:
                          description: "Requests and limits of the pods' own container. Default: requests as in docs/operations/sizing.md."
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
                                  x-kubernetes-validations:
                                    - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                      message: Must be a quantity such as 500m, 2 or 4Gi.
                                memory:
                                  description: Memory in bytes, such as 2Gi.
                                  x-kubernetes-int-or-string: true
                                  anyOf:
                                    - type: integer
                                    - type: string
                                  x-kubernetes-validations:
                                    - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                      message: Must be a quantity such as 500m, 2 or 4Gi.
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
                                  x-kubernetes-validations:
                                    - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                      message: Must be a quantity such as 500m, 2 or 4Gi.
                                memory:
                                  description: Memory in bytes, such as 2Gi.
                                  x-kubernetes-int-or-string: true
                                  anyOf:
                                    - type: integer
                                    - type: string
                                  x-kubernetes-validations:
                                    - rule: string(self).matches('^([0-9]{1,15}|[0-9]{1,6}(\\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti)?)$')
                                      message: Must be a quantity such as 500m, 2 or 4Gi.
                        nodeSelector:
                          description: Labels of the nodes on which the pods may run.
                          type: object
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
                                  - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$') && self != 'gateway'
                                    message: "Must be lower-case letters, digits and dashes, and not gateway: that is the operator's."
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
                    tls:
                      description: "Certificate that gateways present to clients. Default: one from `spec.tls`."
                      type: object
                      required:
                        - secretName
                      properties:
                        secretName:
                          description: Secret of type kubernetes.io/tls.
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                autoscaling:
                  description: "Limits within which an autoscaler may change `replicas`. Default: no limits."
                  type: object
                  required:
                    - minSeats
                    - maxSeats
                  properties:
                    minSeats:
                      description: Minimum that `replicas` may be set to.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 256
                    maxSeats:
                      description: Maximum that `replicas` may be set to.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 256
                disruption:
                  description: How far the operator may disrupt the validators, and when it replaces a lost identity.
                  type: object
                  properties:
                    allowSettlementPause:
                      description: "Whether the operator may leave a required region without a vote for a time. Settlement then waits until the region is back, or degraded on chain. Default: `false`."
                      type: boolean
                    identityTimeoutSeconds:
                      description: "How long an identity may be unreachable before the operator replaces it permanently, seconds. Default: `300`."
                      type: integer
                      format: int32
                      minimum: 30
                      maximum: 86400
                    maintenanceWindows:
                      description: When the operator may restart voting validators for a new revision, and move seats to a green fleet. Repairs, drains, scaling and commands issued with `swarm` do not wait for a window. If empty, at any time.
                      type: array
                      maxItems: 7
                      items:
                        type: object
                        required:
                          - schedule
                          - durationSeconds
                        properties:
                          schedule:
                            description: When the window opens, as five cron fields in UTC.
                            type: string
                            maxLength: 100
                            x-kubernetes-validations:
                              - rule: self.matches('^(\\*|([1-5]?[0-9])(-([1-5]?[0-9]))?)(\\/([1-9]|[1-5][0-9]|60))?(,(\\*|([1-5]?[0-9])(-([1-5]?[0-9]))?)(\\/([1-9]|[1-5][0-9]|60))?)* (\\*|(1?[0-9]|2[0-3])(-(1?[0-9]|2[0-3]))?)(\\/([1-9]|1[0-9]|2[0-4]))?(,(\\*|(1?[0-9]|2[0-3])(-(1?[0-9]|2[0-3]))?)(\\/([1-9]|1[0-9]|2[0-4]))?)* (\\*|([1-9]|[12][0-9]|3[01])(-([1-9]|[12][0-9]|3[01]))?)(\\/([1-9]|[12][0-9]|3[01]))?(,(\\*|([1-9]|[12][0-9]|3[01])(-([1-9]|[12][0-9]|3[01]))?)(\\/([1-9]|[12][0-9]|3[01]))?)* (\\*|([1-9]|1[0-2])(-([1-9]|1[0-2]))?)(\\/([1-9]|1[0-2]))?(,(\\*|([1-9]|1[0-2])(-([1-9]|1[0-2]))?)(\\/([1-9]|1[0-2]))?)* (\\*|([0-7])(-([0-7]))?)(\\/([1-7]))?(,(\\*|([0-7])(-([0-7]))?)(\\/([1-7]))?)*$') && self.findAll('[0-9]+-[0-9]+').all(range, int(range.split('-')[0]) <= int(range.split('-')[1]))
                                message: "Must be a schedule of five fields in UTC: minute, hour, day of month, month, day of week, such as 0 */6 * * *."
                          durationSeconds:
                            description: How long the window is open, seconds.
                            type: integer
                            format: int32
                            minimum: 600
                            maximum: 604800
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - schedule
                monitoring:
                  description: Logs, metrics and traces.
                  type: object
                  properties:
                    logLevel:
                      description: "Lowest level that validators, gateways and archivers write to standard output. Default: `info`."
                      type: string
                      enum:
                        - trace
                        - debug
                        - info
                        - warn
                        - error
                    prometheus:
                      description: Prometheus server that scrapes the validators (tools/monitoring/prometheus-operator.yaml). The operator evaluates canaries and promotions on its samples. If unset, the operator scrapes the validators directly.
                      type: object
                      required:
                        - url
                      properties:
                        url:
                          description: URL of the server, such as http://prometheus.monitoring.svc:9090. Its series must have the labels `namespace` and `pod`.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^https?:\\/\\/[^\\s?#@]+$')
                              message: Must be an http or https URL without credentials or query.
                        scrapeIntervalSeconds:
                          description: "How often Prometheus scrapes the validators, seconds. Default: `30`."
                          type: integer
                          format: int32
                          minimum: 5
                          maximum: 600
                    tracing:
                      description: Traces of payments.
                      type: object
                      properties:
                        endpoint:
                          description: "URL to which traces are sent (OTLP over HTTP). Default: no traces."
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^https?:\\/\\/[!-~]+$')
                              message: Must be an http or https URL.
                        headersSecretName:
                          description: Secret whose `headers` are sent to the endpoint with each request, such as `authorization=Bearer …`.
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                        samplePercent:
                          description: "Share of files without a `traceparent` that are traced, percent. Default: `1`."
                          type: integer
                          format: int32
                          minimum: 0
                          maximum: 100
                audit:
                  description: "Audit trails of the validators (docs/operations/audit.md). Default: 2 GB on each volume, without an auditor's key."
                  type: object
                  properties:
                    auditorKey:
                      description: The auditor's public HPKE key. The seals of audit trails can only be checked with its private half. Changing the key starts new trails. If unset, the seals prove nothing.
                      type: string
                      maxLength: 1625
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9+/]{811}[A-Za-z0-9+/]{811}==\\n?$')
                          message: "Must be a public HPKE key in base64: swarm audit keys makes one, trail.pub."
                    gigabytes:
                      description: "Maximum size of the audit trail on each volume, GB. The oldest records are deleted first. 0: no trail is kept. Default: `2`."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100000
                tls:
                  description: Certificates between operator, gateways and validators.
                  type: object
                  properties:
                    keyExchange:
                      description: "Whether banks, webhooks, screening services, sinks and object stores must use a post-quantum hybrid key exchange. Default: PreferHybrid. Validators always require one of each other."
                      type: string
                      enum:
                        - PreferHybrid
                        - RequireHybrid
                    issuerRef:
                      description: Issuer of cert-manager that issues the certificates.
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: Name of the issuer.
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                              message: "Must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters."
                        kind:
                          description: "Kind of the issuer. Default: `Issuer`."
                          type: string
                          enum:
                            - Issuer
                            - ClusterIssuer
                        group:
                          description: "API group of the issuer. Default: `cert-manager.io`."
                          type: string
                          maxLength: 253
                    selfManaged:
                      description: The operator issues the certificates from its own CA. This is the default if neither is set.
                      type: object
                      properties:
                        validityDays:
                          description: "How long a certificate is valid, days. It is renewed after two thirds. Default: `90`."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 825
                security:
                  description: Users, groups and network policy of the pods.
                  type: object
                  properties:
                    runAsUser:
                      description: "User ID of the pods, never root. Default: the cluster's choice, otherwise the image's (65532)."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                    fsGroup:
                      description: "Group ID that owns the volumes. null: the cluster chooses it, as OpenShift requires. Default: `65532`."
                      type: integer
                      nullable: true
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                    networkPolicy:
                      description: "Whether only members, gateways and the operator can connect to validators. Default: `true`."
                      type: boolean
                paused:
                  description: "While true, the operator only reports, and releases deleted pods. Default: `false`."
                  type: boolean
                  default: false
                hibernate:
                  description: "While true, no pod runs; all volumes are kept. Default: `false`."
                  type: boolean
                  default: false
              x-kubernetes-validations:
                - rule: self.replicas >= size(self.regions)
                  message: Fewer seats than regions. Raise replicas, or remove regions.
                  messageExpression: "'%d seats cannot fill %d regions. Set replicas to at least %d, or remove regions.'.format([self.replicas, size(self.regions), size(self.regions)])"
                  fieldPath: .replicas
                - rule: "size([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].filter(i, i < size(self.regions)).filter(i, self.regions.map(r, has(r.weight) ? r.weight : 1)[i] < (self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0)))) == 0"
                  message: The weight of a region is lower than its number of seats. Raise its weight, or lower replicas.
                  messageExpression: "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].filter(i, i < size(self.regions)).filter(i, self.regions.map(r, has(r.weight) ? r.weight : 1)[i] < (self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0))).map(i, 'Weight %d cannot be split among the %d seats of %s. Set it to at least %d.'.format([self.regions.map(r, has(r.weight) ? r.weight : 1)[i], (self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0)), self.regions[i].name, (self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0))]))[0]"
                  fieldPath: .regions
                - rule: "has(self.site) || !(has(self.placement) && has(self.placement.surviveRegionLoss) ? self.placement.surviveRegionLoss : false) || size(self.regions.map(r, r.name).filter(n, self.regions.filter(r, r.name == n).map(r, has(r.weight) ? r.weight : 1).sum() > (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2))) == 0"
                  message: A region holds more power than may fail. Use more regions of equal weight, or set surviveRegionLoss to false.
                  messageExpression: "self.regions.map(r, r.name).filter(n, self.regions.filter(r, r.name == n).map(r, has(r.weight) ? r.weight : 1).sum() > (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)).map(n, '%s holds %d voting power, more than the %d that the swarm can lose without stopping. Use at least %d regions of equal weight, lower its weight, or set surviveRegionLoss to false.'.format([n, self.regions.filter(r, r.name == n).map(r, has(r.weight) ? r.weight : 1).sum(), (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2), self.faultModel == 'Byzantine' ? 4 : 3]))[0]"
                  fieldPath: .placement.surviveRegionLoss
                - rule: has(self.site) || !(has(self.consensus) && has(self.consensus.coverage) && has(self.consensus.coverage.requiredRegions)) || size(self.consensus.coverage.requiredRegions.filter(n, !(n in self.regions.map(r, r.name)))) == 0
                  message: A required region does not exist. Name regions of spec.regions.
                  messageExpression: "'No region is named %s. Use one of %s.'.format([self.consensus.coverage.requiredRegions.filter(n, !(n in self.regions.map(r, r.name)))[0], self.regions.map(r, r.name)])"
                  fieldPath: .consensus.coverage.requiredRegions
                - rule: "has(self.site) || !(has(self.consensus) && has(self.consensus.coverage) && has(self.consensus.coverage.requiredRegions)) || size(self.consensus.coverage.requiredRegions.filter(n, n in self.regions.map(r, r.name) && self.consensus.coverage.requiredRegions[n] > self.regions.filter(r, r.name == n).map(r, has(r.weight) ? r.weight : 1).sum())) == 0"
                  message: A region is required to sign with more power than it holds. Lower the requirement.
                  messageExpression: "self.consensus.coverage.requiredRegions.filter(n, n in self.regions.map(r, r.name) && self.consensus.coverage.requiredRegions[n] > self.regions.filter(r, r.name == n).map(r, has(r.weight) ? r.weight : 1).sum()).map(n, '%s holds %d power, less than the %d that are required. Lower the requirement.'.format([n, self.regions.filter(r, r.name == n).map(r, has(r.weight) ? r.weight : 1).sum(), self.consensus.coverage.requiredRegions[n]]))[0]"
                  fieldPath: .consensus.coverage.requiredRegions
                - rule: "!has(self.site) || (has(self.exposure) && has(self.exposure.type) ? self.exposure.type : 'ClusterIP') == 'LoadBalancer' || (has(self.exposure) && has(self.exposure.announce) ? size(self.exposure.announce) : 0) >= self.replicas"
                  message: Other sites need an address for every seat. Set it to LoadBalancer, or list every seat in exposure.announce.
                  fieldPath: .exposure.type
                - rule: "has(self.site) || !(has(self.rollout) && has(self.rollout.promotion) && has(self.rollout.promotion.stepPower)) || self.rollout.promotion.stepPower <= (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)"
                  message: A step may move no more voting power than the swarm can lose without stopping. Lower it, or remove it.
                  messageExpression: "'A step of %d voting power is more than the %d that the swarm can lose without stopping. Lower it, or remove it.'.format([self.rollout.promotion.stepPower, (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)])"
                  fieldPath: .rollout.promotion.stepPower
                - rule: "has(self.site) || !has(self.canary) || self.canary.seats * [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].filter(i, i < size(self.regions)).map(i, self.regions.map(r, has(r.weight) ? r.weight : 1)[i] / ((self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0)) > 0 ? (self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0)) : 1)).min() <= (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)"
                  message: Canary seats may hold no more voting power than the swarm can lose without stopping. Use fewer.
                  messageExpression: "'%d canary seats hold at least %d voting power, more than the %d that the swarm can lose without stopping. Use fewer, or add seats.'.format([self.canary.seats, self.canary.seats * [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].filter(i, i < size(self.regions)).map(i, self.regions.map(r, has(r.weight) ? r.weight : 1)[i] / ((self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0)) > 0 ? (self.replicas / size(self.regions) + (i < self.replicas % size(self.regions) ? 1 : 0)) : 1)).min(), (self.regions.map(r, has(r.weight) ? r.weight : 1).sum() - 1) / (self.faultModel == 'Byzantine' ? 3 : 2)])"
                  fieldPath: .canary.seats
                - rule: "!has(self.autoscaling) || self.autoscaling.minSeats <= self.autoscaling.maxSeats"
                  message: maxSeats is below minSeats. Raise it.
                  messageExpression: "'%d is below minSeats = %d. Raise it.'.format([self.autoscaling.maxSeats, self.autoscaling.minSeats])"
                  fieldPath: .autoscaling.maxSeats
                - rule: "!has(self.autoscaling) || size([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].filter(i, i < size(self.regions)).filter(i, self.regions.map(r, has(r.weight) ? r.weight : 1)[i] < (self.autoscaling.maxSeats / size(self.regions) + (i < self.autoscaling.maxSeats % size(self.regions) ? 1 : 0)))) == 0"
                  message: With maxSeats, the weight of a region is lower than its number of seats. Raise its weight, or lower maxSeats.
                  messageExpression: "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].filter(i, i < size(self.regions)).filter(i, self.regions.map(r, has(r.weight) ? r.weight : 1)[i] < (self.autoscaling.maxSeats / size(self.regions) + (i < self.autoscaling.maxSeats % size(self.regions) ? 1 : 0))).map(i, '%d seats put %d in %s, and its weight of %d cannot be split among them. Raise the weight, or lower maxSeats.'.format([self.autoscaling.maxSeats, (self.autoscaling.maxSeats / size(self.regions) + (i < self.autoscaling.maxSeats % size(self.regions) ? 1 : 0)), self.regions[i].name, self.regions.map(r, has(r.weight) ? r.weight : 1)[i]]))[0]"
                  fieldPath: .autoscaling.maxSeats
                - rule: "!has(self.autoscaling) || self.autoscaling.minSeats >= size(self.regions)"
                  message: minSeats is below the number of regions. Raise it.
                  messageExpression: "'%d seats cannot fill %d regions. Set it to at least %d.'.format([self.autoscaling.minSeats, size(self.regions), size(self.regions)])"
                  fieldPath: .autoscaling.minSeats
                - rule: "!has(self.autoscaling) || self.autoscaling.minSeats > self.autoscaling.maxSeats || (self.replicas >= self.autoscaling.minSeats && self.replicas <= self.autoscaling.maxSeats)"
                  message: replicas is outside autoscaling.minSeats and maxSeats. Change one of them.
                  messageExpression: "'%d is outside autoscaling.minSeats = %d and maxSeats = %d. Change one of them.'.format([self.replicas, self.autoscaling.minSeats, self.autoscaling.maxSeats])"
                  fieldPath: .replicas
                - rule: size(self.regions.filter(r, has(r.role) && r.role == 'Primary')) <= 1 && size(self.regions.filter(r, has(r.role) && r.role == 'Secondary')) <= 1 && size(self.regions.filter(r, has(r.role) && r.role == 'Audit')) <= 1
                  message: Two regions have the same role. Give each role to one region at most.
                  fieldPath: .regions
                - rule: size(self.regions.filter(r, has(r.role) && r.role == 'Secondary')) == 0 || size(self.regions.filter(r, has(r.role) && r.role == 'Primary')) > 0
                  message: A Secondary takes over from a Primary. Give another region that role.
                  fieldPath: .regions
                - rule: "!has(self.site) || size(self.regions.filter(r, has(r.role) && r.role == 'Primary')) == 0"
                  message: One of several sites cannot name the Primary. Remove the role, and propose set-members with roles.
                  fieldPath: .regions
                - rule: "self.genesis.governance.threshold <= (size(self.genesis.governance.keys) > 1 ? size(self.genesis.governance.keys) : 1)"
                  message: The threshold is higher than the number of keys. Lower it or add keys.
                  messageExpression: "'The threshold of %d is higher than the number of keys (%d). Lower it or add keys.'.format([self.genesis.governance.threshold, size(self.genesis.governance.keys)])"
                  fieldPath: .genesis.governance.threshold
                - rule: "!(size(self.genesis.accounts) * size(self.genesis.institutions) <= 500000) || [self.genesis.institutions.map(i, i.bic)].all(known, size(self.genesis.accounts.filter(a, !(a.institution in known))) == 0)"
                  message: The institution of an account is missing from genesis.institutions. Add it there, or correct the BIC.
                  messageExpression: "'No institution has the BIC %s. Add it under spec.genesis.institutions, or correct it.'.format([self.genesis.institutions.map(i, i.bic)].map(known, self.genesis.accounts.filter(a, !(a.institution in known))[0].institution))"
                  fieldPath: .genesis.accounts
                - rule: size(self.genesis.institutions.filter(i, has(i.zone) && !self.regions.exists(s, has(s.zones) && i.zone in s.zones))) == 0
                  message: No seat is in the residency zone of an institution. Add the zone to a region, or correct it.
                  messageExpression: self.genesis.institutions.filter(i, has(i.zone) && !self.regions.exists(s, has(s.zones) && i.zone in s.zones)).map(i, 'No seat may hold private data of %s, the residency zone of %s. Add the zone to a region, or correct it.'.format([i.zone, i.bic]))[0]
                  fieldPath: .genesis.institutions
                - rule: size(self.gateway.institutions.filter(i, has(i.zone) && !self.regions.exists(s, has(s.zones) && i.zone in s.zones))) == 0
                  message: No seat is in the residency zone of an institution. Add the zone to a region, or correct it.
                  messageExpression: self.gateway.institutions.filter(i, has(i.zone) && !self.regions.exists(s, has(s.zones) && i.zone in s.zones)).map(i, 'No seat may hold private data of %s, the residency zone of %s. Add the zone to a region, or correct it.'.format([i.zone, i.bic]))[0]
                  fieldPath: .gateway.institutions
                - rule: "(has(self.consensus) && has(self.consensus.minTimeout) ? self.consensus.minTimeout : 150) <= self.?consensus.?advanced.?maxTimeout.orValue(10000)"
                  message: maxTimeout is below minTimeout. Raise it.
                  messageExpression: "'%d ms is below minTimeout = %d ms. Raise it.'.format([self.?consensus.?advanced.?maxTimeout.orValue(10000), (has(self.consensus) && has(self.consensus.minTimeout) ? self.consensus.minTimeout : 150)])"
                  fieldPath: .consensus.advanced.maxTimeout
                - rule: "!has(self.canary) || !(has(self.canary.overrides) && has(self.canary.overrides.minTimeout)) || self.canary.overrides.minTimeout <= self.?consensus.?advanced.?maxTimeout.orValue(10000)"
                  message: It is above consensus.advanced.maxTimeout. Lower it.
                  messageExpression: "'%d ms is above consensus.advanced.maxTimeout = %d ms. Lower it.'.format([self.canary.overrides.minTimeout, self.?consensus.?advanced.?maxTimeout.orValue(10000)])"
                  fieldPath: .canary.overrides.minTimeout
                - rule: "!has(self.checkpoints) || has(self.checkpoints.schedule) || has(self.checkpoints.everyBlocks)"
                  message: Nothing starts a checkpoint. Set schedule, everyBlocks or both.
                  fieldPath: .checkpoints
                - rule: "!has(self.checkpoints) || !has(self.checkpoints.everyBlocks) || self.checkpoints.everyBlocks >= (has(self.consensus) && has(self.consensus.checkpointInterval) ? self.consensus.checkpointInterval : 1000)"
                  message: The chain certifies checkpoints less often. Raise it, or lower consensus.checkpointInterval.
                  messageExpression: "'The chain certifies a checkpoint every %d blocks. Set it to at least that, or lower consensus.checkpointInterval.'.format([(has(self.consensus) && has(self.consensus.checkpointInterval) ? self.consensus.checkpointInterval : 1000)])"
                  fieldPath: .checkpoints.everyBlocks
                - rule: "!((has(self.exposure) && has(self.exposure.port) ? self.exposure.port : 7100) in [7101, 7102])"
                  message: Validators use the ports 7101 and 7102 for requests and metrics. Use another port.
                  fieldPath: .exposure.port
                - rule: "!((has(self.gateway.port) ? self.gateway.port : 8443) in [7102, has(self.gateway.grpcPort) ? self.gateway.grpcPort : 8444]) && (!has(self.gateway.grpcPort) || self.gateway.grpcPort != 7102)"
                  message: Gateways need different ports for HTTP (default 8443), gRPC (default 8444) and metrics (7102). Change gateway.port or gateway.grpcPort.
                  fieldPath: .gateway
                - rule: "self.regions.all(r, !has(r.tolerations) || r.tolerations.all(t, has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)))"
                  message: A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.
                  fieldPath: .regions
                - rule: self.regions.all(r, !has(r.tolerations) || r.tolerations.all(t, !has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')))
                  message: tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.
                  fieldPath: .regions
                - rule: "!(has(self.podTemplate) && has(self.podTemplate.resources) && has(self.podTemplate.resources.requests) && has(self.podTemplate.resources.requests.cpu)) || !(has(self.podTemplate) && has(self.podTemplate.resources) && has(self.podTemplate.resources.limits) && has(self.podTemplate.resources.limits.cpu)) || !isQuantity(string(self.podTemplate.resources.requests.cpu)) || !isQuantity(string(self.podTemplate.resources.limits.cpu)) || quantity(string(self.podTemplate.resources.requests.cpu)).compareTo(quantity(string(self.podTemplate.resources.limits.cpu))) <= 0"
                  message: The request is above the limit. Lower it, or raise podTemplate.resources.limits.cpu.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise podTemplate.resources.limits.cpu.'.format([string(self.podTemplate.resources.requests.cpu), string(self.podTemplate.resources.limits.cpu)])"
                  fieldPath: .podTemplate.resources.requests.cpu
                - rule: "!(has(self.podTemplate) && has(self.podTemplate.resources) && has(self.podTemplate.resources.requests) && has(self.podTemplate.resources.requests.memory)) || !(has(self.podTemplate) && has(self.podTemplate.resources) && has(self.podTemplate.resources.limits) && has(self.podTemplate.resources.limits.memory)) || !isQuantity(string(self.podTemplate.resources.requests.memory)) || !isQuantity(string(self.podTemplate.resources.limits.memory)) || quantity(string(self.podTemplate.resources.requests.memory)).compareTo(quantity(string(self.podTemplate.resources.limits.memory))) <= 0"
                  message: The request is above the limit. Lower it, or raise podTemplate.resources.limits.memory.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise podTemplate.resources.limits.memory.'.format([string(self.podTemplate.resources.requests.memory), string(self.podTemplate.resources.limits.memory)])"
                  fieldPath: .podTemplate.resources.requests.memory
                - rule: "(has(self.podTemplate) && has(self.podTemplate.tolerations) ? self.podTemplate.tolerations.all(t, has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)) : true)"
                  message: A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.
                  fieldPath: .podTemplate.tolerations
                - rule: "(has(self.podTemplate) && has(self.podTemplate.tolerations) ? self.podTemplate.tolerations.all(t, !has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')) : true)"
                  message: tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.
                  fieldPath: .podTemplate.tolerations
                - rule: "!(has(self.podTemplate) && has(self.podTemplate.volumes)) || self.podTemplate.volumes.all(v, has(v.configMap) != has(v.emptyDir))"
                  message: Each volume needs exactly one of configMap and emptyDir. Remove or add one.
                  fieldPath: .podTemplate.volumes
                - rule: "!(has(self.podTemplate) && has(self.podTemplate.sidecars)) || self.podTemplate.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, (has(self.podTemplate) && has(self.podTemplate.volumes)) && self.podTemplate.volumes.exists(v, v.name == m.name)))"
                  message: A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.
                  fieldPath: .podTemplate.sidecars
                - rule: "!(has(self.podTemplate) && has(self.podTemplate.serviceAccountName)) || !(has(self.podTemplate) && has(self.podTemplate.sidecars)) || size(self.podTemplate.sidecars) == 0"
                  message: Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.
                  fieldPath: .podTemplate.serviceAccountName
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.resources) && has(self.gateway.podTemplate.resources.requests) && has(self.gateway.podTemplate.resources.requests.cpu)) || !(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.resources) && has(self.gateway.podTemplate.resources.limits) && has(self.gateway.podTemplate.resources.limits.cpu)) || !isQuantity(string(self.gateway.podTemplate.resources.requests.cpu)) || !isQuantity(string(self.gateway.podTemplate.resources.limits.cpu)) || quantity(string(self.gateway.podTemplate.resources.requests.cpu)).compareTo(quantity(string(self.gateway.podTemplate.resources.limits.cpu))) <= 0"
                  message: The request is above the limit. Lower it, or raise gateway.podTemplate.resources.limits.cpu.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise gateway.podTemplate.resources.limits.cpu.'.format([string(self.gateway.podTemplate.resources.requests.cpu), string(self.gateway.podTemplate.resources.limits.cpu)])"
                  fieldPath: .gateway.podTemplate.resources.requests.cpu
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.resources) && has(self.gateway.podTemplate.resources.requests) && has(self.gateway.podTemplate.resources.requests.memory)) || !(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.resources) && has(self.gateway.podTemplate.resources.limits) && has(self.gateway.podTemplate.resources.limits.memory)) || !isQuantity(string(self.gateway.podTemplate.resources.requests.memory)) || !isQuantity(string(self.gateway.podTemplate.resources.limits.memory)) || quantity(string(self.gateway.podTemplate.resources.requests.memory)).compareTo(quantity(string(self.gateway.podTemplate.resources.limits.memory))) <= 0"
                  message: The request is above the limit. Lower it, or raise gateway.podTemplate.resources.limits.memory.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise gateway.podTemplate.resources.limits.memory.'.format([string(self.gateway.podTemplate.resources.requests.memory), string(self.gateway.podTemplate.resources.limits.memory)])"
                  fieldPath: .gateway.podTemplate.resources.requests.memory
                - rule: "(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.tolerations) ? self.gateway.podTemplate.tolerations.all(t, has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)) : true)"
                  message: A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.
                  fieldPath: .gateway.podTemplate.tolerations
                - rule: "(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.tolerations) ? self.gateway.podTemplate.tolerations.all(t, !has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')) : true)"
                  message: tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.
                  fieldPath: .gateway.podTemplate.tolerations
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.volumes)) || self.gateway.podTemplate.volumes.all(v, has(v.configMap) != has(v.emptyDir))"
                  message: Each volume needs exactly one of configMap and emptyDir. Remove or add one.
                  fieldPath: .gateway.podTemplate.volumes
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.sidecars)) || self.gateway.podTemplate.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, (has(self.gateway.podTemplate) && has(self.gateway.podTemplate.volumes)) && self.gateway.podTemplate.volumes.exists(v, v.name == m.name)))"
                  message: A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.
                  fieldPath: .gateway.podTemplate.sidecars
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.serviceAccountName)) || !(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.sidecars)) || size(self.gateway.podTemplate.sidecars) == 0"
                  message: Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.
                  fieldPath: .gateway.podTemplate.serviceAccountName
                - rule: "!has(self.archive) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.resources) && has(self.archive.podTemplate.resources.requests) && has(self.archive.podTemplate.resources.requests.cpu)) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.resources) && has(self.archive.podTemplate.resources.limits) && has(self.archive.podTemplate.resources.limits.cpu)) || !isQuantity(string(self.archive.podTemplate.resources.requests.cpu)) || !isQuantity(string(self.archive.podTemplate.resources.limits.cpu)) || quantity(string(self.archive.podTemplate.resources.requests.cpu)).compareTo(quantity(string(self.archive.podTemplate.resources.limits.cpu))) <= 0"
                  message: The request is above the limit. Lower it, or raise archive.podTemplate.resources.limits.cpu.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise archive.podTemplate.resources.limits.cpu.'.format([string(self.archive.podTemplate.resources.requests.cpu), string(self.archive.podTemplate.resources.limits.cpu)])"
                  fieldPath: .archive.podTemplate.resources.requests.cpu
                - rule: "!has(self.archive) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.resources) && has(self.archive.podTemplate.resources.requests) && has(self.archive.podTemplate.resources.requests.memory)) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.resources) && has(self.archive.podTemplate.resources.limits) && has(self.archive.podTemplate.resources.limits.memory)) || !isQuantity(string(self.archive.podTemplate.resources.requests.memory)) || !isQuantity(string(self.archive.podTemplate.resources.limits.memory)) || quantity(string(self.archive.podTemplate.resources.requests.memory)).compareTo(quantity(string(self.archive.podTemplate.resources.limits.memory))) <= 0"
                  message: The request is above the limit. Lower it, or raise archive.podTemplate.resources.limits.memory.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise archive.podTemplate.resources.limits.memory.'.format([string(self.archive.podTemplate.resources.requests.memory), string(self.archive.podTemplate.resources.limits.memory)])"
                  fieldPath: .archive.podTemplate.resources.requests.memory
                - rule: "!has(self.archive) || (has(self.archive.podTemplate) && has(self.archive.podTemplate.tolerations) ? self.archive.podTemplate.tolerations.all(t, has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)) : true)"
                  message: A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.
                  fieldPath: .archive.podTemplate.tolerations
                - rule: "!has(self.archive) || (has(self.archive.podTemplate) && has(self.archive.podTemplate.tolerations) ? self.archive.podTemplate.tolerations.all(t, !has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')) : true)"
                  message: tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.
                  fieldPath: .archive.podTemplate.tolerations
                - rule: "!has(self.archive) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.volumes)) || self.archive.podTemplate.volumes.all(v, has(v.configMap) != has(v.emptyDir))"
                  message: Each volume needs exactly one of configMap and emptyDir. Remove or add one.
                  fieldPath: .archive.podTemplate.volumes
                - rule: "!has(self.archive) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.sidecars)) || self.archive.podTemplate.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, (has(self.archive.podTemplate) && has(self.archive.podTemplate.volumes)) && self.archive.podTemplate.volumes.exists(v, v.name == m.name)))"
                  message: A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.
                  fieldPath: .archive.podTemplate.sidecars
                - rule: "!has(self.archive) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.serviceAccountName)) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.sidecars)) || size(self.archive.podTemplate.sidecars) == 0"
                  message: Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.
                  fieldPath: .archive.podTemplate.serviceAccountName
                - rule: "!has(self.checkpoints) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.resources) && has(self.checkpoints.podTemplate.resources.requests) && has(self.checkpoints.podTemplate.resources.requests.cpu)) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.resources) && has(self.checkpoints.podTemplate.resources.limits) && has(self.checkpoints.podTemplate.resources.limits.cpu)) || !isQuantity(string(self.checkpoints.podTemplate.resources.requests.cpu)) || !isQuantity(string(self.checkpoints.podTemplate.resources.limits.cpu)) || quantity(string(self.checkpoints.podTemplate.resources.requests.cpu)).compareTo(quantity(string(self.checkpoints.podTemplate.resources.limits.cpu))) <= 0"
                  message: The request is above the limit. Lower it, or raise checkpoints.podTemplate.resources.limits.cpu.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise checkpoints.podTemplate.resources.limits.cpu.'.format([string(self.checkpoints.podTemplate.resources.requests.cpu), string(self.checkpoints.podTemplate.resources.limits.cpu)])"
                  fieldPath: .checkpoints.podTemplate.resources.requests.cpu
                - rule: "!has(self.checkpoints) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.resources) && has(self.checkpoints.podTemplate.resources.requests) && has(self.checkpoints.podTemplate.resources.requests.memory)) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.resources) && has(self.checkpoints.podTemplate.resources.limits) && has(self.checkpoints.podTemplate.resources.limits.memory)) || !isQuantity(string(self.checkpoints.podTemplate.resources.requests.memory)) || !isQuantity(string(self.checkpoints.podTemplate.resources.limits.memory)) || quantity(string(self.checkpoints.podTemplate.resources.requests.memory)).compareTo(quantity(string(self.checkpoints.podTemplate.resources.limits.memory))) <= 0"
                  message: The request is above the limit. Lower it, or raise checkpoints.podTemplate.resources.limits.memory.
                  messageExpression: "'A request of %s is above the limit of %s. Lower it, or raise checkpoints.podTemplate.resources.limits.memory.'.format([string(self.checkpoints.podTemplate.resources.requests.memory), string(self.checkpoints.podTemplate.resources.limits.memory)])"
                  fieldPath: .checkpoints.podTemplate.resources.requests.memory
                - rule: "!has(self.checkpoints) || (has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.tolerations) ? self.checkpoints.podTemplate.tolerations.all(t, has(t.operator) && t.operator == 'Exists' ? !has(t.value) : has(t.key)) : true)"
                  message: A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.
                  fieldPath: .checkpoints.podTemplate.tolerations
                - rule: "!has(self.checkpoints) || (has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.tolerations) ? self.checkpoints.podTemplate.tolerations.all(t, !has(t.tolerationSeconds) || (has(t.effect) && t.effect == 'NoExecute')) : true)"
                  message: tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.
                  fieldPath: .checkpoints.podTemplate.tolerations
                - rule: "!has(self.checkpoints) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.volumes)) || self.checkpoints.podTemplate.volumes.all(v, has(v.configMap) != has(v.emptyDir))"
                  message: Each volume needs exactly one of configMap and emptyDir. Remove or add one.
                  fieldPath: .checkpoints.podTemplate.volumes
                - rule: "!has(self.checkpoints) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.sidecars)) || self.checkpoints.podTemplate.sidecars.all(s, !has(s.volumeMounts) || s.volumeMounts.all(m, (has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.volumes)) && self.checkpoints.podTemplate.volumes.exists(v, v.name == m.name)))"
                  message: A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.
                  fieldPath: .checkpoints.podTemplate.sidecars
                - rule: "!has(self.checkpoints) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.serviceAccountName)) || !(has(self.checkpoints.podTemplate) && has(self.checkpoints.podTemplate.sidecars)) || size(self.checkpoints.podTemplate.sidecars) == 0"
                  message: Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.
                  fieldPath: .checkpoints.podTemplate.serviceAccountName
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.sidecars)) || size(self.gateway.podTemplate.sidecars) == 0 || self.gateway.institutions.all(i, !has(i.webhook))"
                  message: Sidecars would get the token of the webhooks' account. Remove the sidecars or the webhooks.
                  fieldPath: .gateway.podTemplate.sidecars
                - rule: "!(has(self.gateway.podTemplate) && has(self.gateway.podTemplate.sidecars)) || size(self.gateway.podTemplate.sidecars) == 0 || self.gateway.institutions.all(i, !has(i.screening) || i.screening.url.startsWith('https:'))"
                  message: A sidecar could answer in place of a screening service with plain HTTP. Use https, or remove the sidecars.
                  fieldPath: .gateway.podTemplate.sidecars
                - rule: "!has(self.archive) || !(has(self.archive.podTemplate) && has(self.archive.podTemplate.sidecars)) || size(self.archive.podTemplate.sidecars) == 0 || self.archive.zones.all(z, !has(z.serviceAccountName))"
                  message: Sidecars would get the cloud permissions of a zone's account. Remove the account or the sidecars.
                  fieldPath: .archive.zones
                - rule: "!((has(self.tls) && has(self.tls.issuerRef)) && (has(self.tls) && has(self.tls.selfManaged)))"
                  message: issuerRef and selfManaged exclude each other. Remove one of them.
                  fieldPath: .tls
                - rule: "!has(self.checkpoints) || has(self.checkpoints.destination.pvc) != has(self.checkpoints.destination.objectStore)"
                  message: Set exactly one of pvc and objectStore.
                  fieldPath: .checkpoints.destination
                - rule: "!has(self.checkpoints) || size(((has(self.checkpoints.destination.objectStore) ? [self.checkpoints.destination.objectStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))) == 0"
                  message: No object store has this name. Add it to objectStores, or correct the name.
                  messageExpression: "'No object store is named %s. Add it to objectStores, or correct the name.'.format([((has(self.checkpoints.destination.objectStore) ? [self.checkpoints.destination.objectStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))[0]])"
                  fieldPath: .checkpoints.destination.objectStore
                - rule: "!has(self.archive) || ((has(self.archive.destination.pvc) ? !has(self.archive.destination.objectStore) : has(self.archive.destination.objectStore) && has(self.archive.keyStore)) && self.archive.zones.all(z, has(z.destination.pvc) ? !has(z.destination.objectStore) : has(z.destination.objectStore) && has(z.keyStore)))"
                  message: Set either pvc, or objectStore together with keyStore.
                  fieldPath: .archive
                - rule: "!has(self.archive) || size(((has(self.archive.destination.objectStore) ? [self.archive.destination.objectStore] : []) + (has(self.archive.keyStore) ? [self.archive.keyStore] : []) + (has(self.archive.second) ? [self.archive.second.objectStore, self.archive.second.keyStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))) == 0"
                  message: No object store has this name. Add it to objectStores, or correct the name.
                  messageExpression: "'No object store is named %s. Add it to objectStores, or correct the name.'.format([((has(self.archive.destination.objectStore) ? [self.archive.destination.objectStore] : []) + (has(self.archive.keyStore) ? [self.archive.keyStore] : []) + (has(self.archive.second) ? [self.archive.second.objectStore, self.archive.second.keyStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))[0]])"
                  fieldPath: .archive
                - rule: "!has(self.archive) || size(self.archive.zones.map(z, ((has(z.destination.objectStore) ? [z.destination.objectStore] : []) + (has(z.keyStore) ? [z.keyStore] : []) + (has(z.second) ? [z.second.objectStore, z.second.keyStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))).filter(names, size(names) > 0).map(names, names[0])) == 0"
                  message: No object store has this name. Add it to objectStores, or correct the name.
                  messageExpression: "'No object store is named %s. Add it to objectStores, or correct the name.'.format([self.archive.zones.map(z, ((has(z.destination.objectStore) ? [z.destination.objectStore] : []) + (has(z.keyStore) ? [z.keyStore] : []) + (has(z.second) ? [z.second.objectStore, z.second.keyStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))).filter(names, size(names) > 0).map(names, names[0])[0]])"
                  fieldPath: .archive.zones
                - rule: "!has(self.archive) || ((!(has(self.objectStores) ? self.objectStores.exists(s, has(s.objectLock) && ((has(self.archive.keyStore) && s.name == self.archive.keyStore) || (has(self.archive.second) && s.name == self.archive.second.keyStore))) : false)) && self.archive.zones.all(z, !(has(self.objectStores) ? self.objectStores.exists(s, has(s.objectLock) && ((has(z.keyStore) && s.name == z.keyStore) || (has(z.second) && s.name == z.second.keyStore))) : false)))"
                  message: Erasure deletes from a keyStore, so it must have no objectLock. Name another store.
                  fieldPath: .archive
                - rule: "!has(self.archive) || ((!has(self.archive.second) || !has(self.archive.destination.objectStore) || (has(self.objectStores) ? self.objectStores.all(a, a.name != self.archive.destination.objectStore || (has(self.objectStores) ? self.objectStores.all(b, b.name != self.archive.second.objectStore || a.bucket != b.bucket) : true)) : true)) && self.archive.zones.all(z, !has(z.second) || !has(z.destination.objectStore) || (has(self.objectStores) ? self.objectStores.all(a, a.name != z.destination.objectStore || (has(self.objectStores) ? self.objectStores.all(b, b.name != z.second.objectStore || a.bucket != b.bucket) : true)) : true)))"
                  message: Give second a bucket with another name than that of destination.
                  fieldPath: .archive
                - rule: "!has(self.restoreFrom) || (has(self.restoreFrom.checkpoint) != has(self.restoreFrom.objectStore) && has(self.restoreFrom.objectStore) == has(self.restoreFrom.manifest))"
                  message: Set either checkpoint, or objectStore together with manifest.
                  fieldPath: .restoreFrom
                - rule: "!has(self.restoreFrom) || size(((has(self.restoreFrom.objectStore) ? [self.restoreFrom.objectStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))) == 0"
                  message: No object store has this name. Add it to objectStores, or correct the name.
                  messageExpression: "'No object store is named %s. Add it to objectStores, or correct the name.'.format([((has(self.restoreFrom.objectStore) ? [self.restoreFrom.objectStore] : [])).filter(n, !(has(self.objectStores) ? self.objectStores.exists(s, s.name == n) : false))[0]])"
                  fieldPath: .restoreFrom.objectStore
                - rule: has(self.links) || size(self.genesis.institutions) > 0
                  message: A chain needs an institution. Add one, or make the swarm a shard with spec.links.
                  fieldPath: .genesis.institutions
                - rule: "!has(self.links) || (self.links.all(l, l.name != 'hub'))"
                  message: The name hub stands for the hub itself. Choose another.
                  fieldPath: .links
                - rule: "!has(self.links) || (size(self.genesis.institutions) + size(self.genesis.accounts) + size(self.genesis.governance.keys) == 0 && !has(self.genesis.delegate))"
                  message: A shard copies institutions, accounts, delegate and governance keys from its hub. Remove them here.
                  fieldPath: .genesis
                - rule: "!has(self.links) || ((has(self.gateway.replicas) ? self.gateway.replicas : 2) == 0)"
                  message: "The hub's gateways serve a shard. Set gateway to { replicas: 0 }."
                  fieldPath: .gateway
                - rule: "!has(self.links) || (!has(self.site))"
                  message: A shard runs in its hub's cluster alone. Remove site or links.
                  fieldPath: .site
                - rule: "!has(self.gateway.groups) || self.gateway.groups.all(g, g.name != 'default' && g.name != 'green')"
                  message: The names default and green stand for other gateways of the swarm. Choose another.
                  fieldPath: .gateway.groups
                - rule: "!has(self.gateway.groups) || self.gateway.groups.map(g, has(g.replicas) ? g.replicas : 2).sum() <= 1000"
                  message: Validators have room for 1000 gateways in all groups together. Lower their replicas.
                  fieldPath: .gateway.groups
                - rule: "!has(self.gateway.groups) || !has(self.links)"
                  message: The hub's gateways serve a shard. Move the groups to the hub.
                  fieldPath: .gateway.groups
                - rule: size(self.gateway.institutions.filter(i, has(i.group) && !(has(self.gateway.groups) && self.gateway.groups.exists(g, g.name == i.group)))) == 0
                  message: An institution names a group that gateway.groups lacks. Add the group, or correct its name.
                  messageExpression: self.gateway.institutions.filter(i, has(i.group) && !(has(self.gateway.groups) && self.gateway.groups.exists(g, g.name == i.group))).map(i, '%s names the group %s, which gateway.groups lacks. Add the group, or correct its name.'.format([i.bic, i.group]))[0]
                  fieldPath: .gateway.institutions
                - rule: has(self.archive) || !has(oldSelf.archive)
                  message: "This cannot be removed: validators keep their blocks until they are archived. Name another destination."
                  reason: FieldValueForbidden
                  fieldPath: .archive
                - rule: "!has(self.archive) || !has(oldSelf.archive) || oldSelf.archive.zones.all(o, self.archive.zones.exists(z, z.name == o.name) || !self.regions.exists(r, has(r.zones) && o.name in r.zones))"
                  message: "A zone cannot be removed while a region is in it: validators would delete its payments unarchived. Name another destination."
                  reason: FieldValueForbidden
                  fieldPath: .archive.zones
                - rule: "!has(self.audit) || (has(self.audit.gigabytes) ? self.audit.gigabytes : 2) > 0 || (has(oldSelf.audit) && (has(oldSelf.audit.gigabytes) ? oldSelf.audit.gigabytes : 2) == 0)"
                  message: The audit trail cannot be turned off. Keep at least 1 GB of it.
                  reason: FieldValueForbidden
                  fieldPath: .audit.gigabytes
                - rule: has(self.links) == has(oldSelf.links) && (!has(self.links) || self.links[0].name == oldSelf.links[0].name)
                  message: A chain is a shard of one name from its start, or never. Set it back, or start a new swarm.
                  reason: FieldValueForbidden
                  fieldPath: .links
                - rule: "(has(self.exposure) && has(self.exposure.port) ? self.exposure.port : 7100) == (has(oldSelf.exposure) && has(oldSelf.exposure.port) ? oldSelf.exposure.port : 7100)"
                  message: "This cannot change: members connect to each other on this port, and could not while it changes. Set it back, or start a new swarm."
                  reason: FieldValueForbidden
                  fieldPath: .exposure.port
                - rule: "(has(self.storage) && (has(self.storage) && has(self.storage.wrappingKeySecretName)) ? self.storage.wrappingKeySecretName : '') == (has(oldSelf.storage) && (has(oldSelf.storage) && has(oldSelf.storage.wrappingKeySecretName)) ? oldSelf.storage.wrappingKeySecretName : '')"
                  message: "This cannot change: the volumes need the key in this Secret. Set it back, and rotate the key inside the Secret."
                  reason: FieldValueForbidden
                  fieldPath: .storage.wrappingKeySecretName
                - rule: self.protocolVersion >= oldSelf.protocolVersion
                  message: The protocol version can only grow. Set it to the old value or a higher one.
                  reason: FieldValueForbidden
                  fieldPath: .protocolVersion
            status:
              description: State of the swarm, as the operator last saw it.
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
                  description: "Ready: Every desired seat is voting, and a gateway accepts payments. It stays true while the operator restarts a seat or hands it over. Absent in hibernation. Reconciling: What the spec asks for does not run yet, and the operator works on it. Stalled: What the spec asks for cannot run until a person acts. Absent otherwise. GenesisMatches: Present, and false, when the chain did not start from the spec's `genesis`. ValidatorsRunning: Every seat votes, and every validator's pod runs, those of greens and canaries too. Absent while it holds. PlacementSatisfied: The current validator set satisfies `placement`. Absent while it holds. QuorumAvailable: Enough voting power is seen voting to form a quorum. RolloutHealthy: No rollout is halted or rolled back. Absent while there is none. EvictionAllowed: A seat's pod may be evicted now, for example by `kubectl drain`. Absent while it holds. ZonesAvailable: More than two thirds of each residency zone's power votes, so its payments can settle. Absent while it holds. GatewaysAvailable: A gateway of each group accepts payments, and no bank's controls forbid it to. The message says why others, or the netting writer, do not, and for which banks nobody can call. Absent while all is well. ArchiversRunning: Every archiver's pod is ready, and reaches its stores. Linked: At a shard, packets of the last minute have arrived in both directions, and no money is withheld. At a hub, that holds for every shard. The reason `AwaitsHub` means that a shard takes no payments, and `AwaitsShards` that a restored hub takes none. AuditSealed: Present, and false, when `audit.auditorKey` is missing or that of a sample. HistoryKept: Present, and false, when the swarm has no `archive`. The message says what it will forget. CheckpointFresh: The newest verified checkpoint is younger than `checkpoints.maxAgeSeconds`, and the newest run verified its checkpoint, stored the audit trails and removed old ones. WrappingKeyAvailable: The Secret has the key that opens validators' and archivers' volumes. Present during a rotation, and whenever that is not known to hold. With the reason `Rotated`, no volume needs the previous key. CapacitySufficient: The memory and volumes of the spec carry `capacity.paymentsPerDay`. If not, the swarm still runs. Absent while it holds."
                  type: array
                  default: []
                  maxItems: 18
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
                          - GenesisMatches
                          - ValidatorsRunning
                          - PlacementSatisfied
                          - QuorumAvailable
                          - RolloutHealthy
                          - EvictionAllowed
                          - ZonesAvailable
                          - GatewaysAvailable
                          - ArchiversRunning
                          - Linked
                          - AuditSealed
                          - HistoryKept
                          - CheckpointFresh
                          - WrappingKeyAvailable
                          - CapacitySufficient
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
                replicas:
                  description: "Number of the operator's seats in the current validator set. Default: `0`."
                  type: integer
                  default: 0
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                selector:
                  description: Label selector of the voting pods, for autoscalers.
                  type: string
                  default: ""
                  maxLength: 253
                chainId:
                  description: ID of the swarm's chain, hexadecimal; empty before genesis.
                  type: string
                  default: ""
                  maxLength: 64
                image:
                  description: Image that all seats last ran, apart from canaries. The swarm keeps it while the spec names none.
                  type: string
                  maxLength: 512
                release:
                  description: Tag of `image`, or else the beginning of its digest.
                  type: string
                  maxLength: 128
                wokenAt:
                  description: When the swarm last woke from hibernation, which confirms that date.
                  type: string
                  format: date-time
                epoch:
                  description: "Epoch of the current validator set. Default: `0`."
                  type: integer
                  default: 0
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                power:
                  description: Voting power. Unset before genesis.
                  type: object
                  required:
                    - total
                    - available
                    - fault
                    - faultBudgetLeft
                  properties:
                    total:
                      description: Total voting power (W) of the current validator set.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    available:
                      description: Voting power that a quorum of fresh reports saw voting.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    fault:
                      description: "F: maximum voting power that may fail."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    faultBudgetLeft:
                      description: Voting power that may still fail, or be taken down, without stopping the swarm.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                seats:
                  description: All seats that the spec or the chain names.
                  type: array
                  default: []
                  maxItems: 1024
                  items:
                    type: object
                    required:
                      - name
                      - region
                      - power
                      - role
                      - voting
                      - identity
                      - generation
                    properties:
                      name:
                        description: Name of the seat, `<swarm>-<region>-<n>`.
                        type: string
                        maxLength: 63
                      region:
                        description: Region of the seat.
                        type: string
                        maxLength: 63
                      runBy:
                        description: "The other site that runs the seat; empty: none does. Unset: this swarm."
                        type: string
                        maxLength: 63
                      power:
                        description: Voting power in the current validator set; 0 when the seat is not in it.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      role:
                        description: Role of the seat's identity on chain.
                        type: string
                        enum:
                          - validator
                          - learner
                          - none
                      voting:
                        description: Whether a quorum of validators reports that the seat votes.
                        type: string
                        enum:
                          - "yes"
                          - "no"
                          - unknown
                      identity:
                        description: Name of the seat's pod and volume; empty when there is none.
                        type: string
                        maxLength: 80
                      successor:
                        description: A newer identity that does not hold the seat yet.
                        type: string
                        maxLength: 80
                      generation:
                        description: Number of key pairs that the seat has had; 0 when there was none.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      demotion:
                        description: Set while the seat leads fewer views, as of the epoch's start. Its power is unchanged.
                        type: object
                        required:
                          - score
                          - reason
                        properties:
                          score:
                            description: From 0 to 100. A seat is demoted at 0, and reinstated at 50.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          reason:
                            description: "Why it last lost points: a late block, or none."
                            type: string
                            enum:
                              - slow
                              - missed
                      replacedAt:
                        description: When the operator replaces the identity, unless it comes back.
                        type: string
                        format: date-time
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                seatsOutdated:
                  description: True while no validator has reported the newest epoch, so that `seats` may show former holders.
                  type: boolean
                sites:
                  description: Sites of the chain. Unset before genesis, and for a single cluster that needs no approval of keys.
                  type: array
                  maxItems: 256
                  items:
                    type: object
                    required:
                      - name
                      - own
                      - weight
                      - power
                      - seats
                      - voting
                      - protocolVersion
                    properties:
                      name:
                        description: Name of the site's ValidatorSwarm.
                        type: string
                        maxLength: 63
                      own:
                        description: Whether it is this swarm.
                        type: boolean
                      weight:
                        description: Voting power that governance has granted.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      power:
                        description: Voting power in the current validator set.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      seats:
                        description: Number of its seats in that set.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      voting:
                        description: Whether its seats vote, as seen from here. While one does not, other sites may postpone maintenance.
                        type: string
                        enum:
                          - "yes"
                          - partly
                          - "no"
                          - unknown
                      protocolVersion:
                        description: Newest protocol version that the site has published as known.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      aboveFault:
                        description: True if it holds more than F power, and so can stop the chain alone.
                        type: boolean
                      needsKeyApproval:
                        description: True if its operator needs the owner to give more than F power to new keys in a day.
                        type: boolean
                  x-kubernetes-list-type: atomic
                keyApproval:
                  description: Approval of validator keys. Unset if the site needs none.
                  type: object
                  required:
                    - owner
                    - unapproved
                  properties:
                    owner:
                      description: Public key that approves, hexadecimal.
                      type: string
                      maxLength: 64
                    unapproved:
                      description: Members and learners here whose keys `swarm governance approve-keys` would approve.
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        required:
                          - identity
                          - blsKey
                          - peerKey
                        properties:
                          identity:
                            description: Name of the validator's pod and volume.
                            type: string
                            maxLength: 63
                          blsKey:
                            description: Its BLS key, hexadecimal.
                            type: string
                            maxLength: 96
                          peerKey:
                            description: Its peer key, hexadecimal.
                            type: string
                            maxLength: 64
                      x-kubernetes-list-type: atomic
                requiredRegions:
                  description: Regions that settlement waits for. Unset before genesis, and when all seats are in one region and any one signature from it is enough.
                  type: array
                  maxItems: 1024
                  items:
                    type: object
                    required:
                      - name
                      - power
                    properties:
                      name:
                        description: Region.
                        type: string
                        maxLength: 63
                      power:
                        description: Voting power that must sign.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                  x-kubernetes-list-type: atomic
                roles:
                  description: The regions' roles. Unset before genesis, and if no region has one.
                  type: object
                  required:
                    - regionLoss
                  properties:
                    primary:
                      description: The chain's primary region.
                      type: string
                      maxLength: 63
                    secondary:
                      description: The chain's secondary region.
                      type: string
                      maxLength: 63
                    audit:
                      description: Region of the archiver and checkpoint jobs.
                      type: string
                      maxLength: 63
                    leading:
                      description: Region that leads most views now. Unset if none does.
                      type: string
                      maxLength: 63
                    regionLoss:
                      description: Which regions the swarm can lose, in a sentence.
                      type: string
                      maxLength: 8192
                disruptionLock:
                  description: The disruption lock, which the operator must hold to disrupt a validator. Unset while it is free.
                  type: object
                  required:
                    - id
                    - purpose
                    - seats
                    - identities
                    - power
                    - acquiredAt
                  properties:
                    id:
                      description: Identifies the disruption.
                      type: string
                      maxLength: 253
                    purpose:
                      description: Why the disruption lock is held.
                      type: string
                      enum:
                        - restart
                        - membership
                        - parameters
                    seats:
                      description: Seats whose voting power is at stake.
                      type: array
                      maxItems: 256
                      items:
                        type: string
                        maxLength: 63
                      x-kubernetes-list-type: atomic
                    identities:
                      description: Identities that are not deleted during the disruption.
                      type: array
                      maxItems: 768
                      items:
                        type: string
                        maxLength: 80
                      x-kubernetes-list-type: atomic
                    power:
                      description: Voting power that is taken down in addition to what is unavailable already.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    podUid:
                      description: Pod that is replaced, for `restart`.
                      type: string
                      maxLength: 63
                    acquiredAt:
                      description: When the disruption lock was acquired.
                      type: string
                      format: date-time
                membershipChange:
                  description: The current change of the validator set.
                  type: object
                  required:
                    - id
                    - kind
                    - epoch
                    - seats
                    - powerMoved
                  properties:
                    id:
                      description: Identifies the transaction.
                      type: string
                      maxLength: 253
                    kind:
                      description: Kind of the governance transaction.
                      type: string
                      enum:
                        - set-members
                        - rotate-seat
                        - change-learners
                        - set-parameters
                        - set-site-profile
                        - activate-protocol
                    epoch:
                      description: Epoch in which the transaction is valid.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    seats:
                      description: Seats that change.
                      type: array
                      maxItems: 256
                      items:
                        type: string
                        maxLength: 63
                      x-kubernetes-list-type: atomic
                    powerMoved:
                      description: "Voting power that changes hands, at most F: max(added, removed)."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    submittedAt:
                      description: When the transaction was last sent to a validator.
                      type: string
                      format: date-time
                storageMove:
                  description: How far the seats have moved to `storage.storageClassName`. Unset when all have.
                  type: object
                  required:
                    - storageClassName
                    - moved
                    - seats
                  properties:
                    storageClassName:
                      description: StorageClass that the seats move to.
                      type: string
                      maxLength: 253
                    moved:
                      description: Seats that have a volume of this class.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    seats:
                      description: All seats of this site.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                capacity:
                  description: What the declared capacity needs. Unset while the spec suffices for it.
                  type: object
                  required:
                    - paymentsPerDay
                    - duplicateWindowDays
                    - validatorMemory
                    - validatorVolume
                    - gatewayMemory
                    - archiveGrowthPerDay
                  properties:
                    paymentsPerDay:
                      description: Payments per day that the chain or the spec declares, whichever is more.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    duplicateWindowDays:
                      description: The chain's duplicate window, or a longer one of the spec, days.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    validatorMemory:
                      description: Memory that each validator needs.
                      type: string
                      maxLength: 32
                    validatorVolume:
                      description: Volume that each validator needs.
                      type: string
                      maxLength: 32
                    gatewayMemory:
                      description: Memory that each gateway needs.
                      type: string
                      maxLength: 32
                    archiveGrowthPerDay:
                      description: Daily growth of the archive before compression, without audit trails.
                      type: string
                      maxLength: 32
                governance:
                  description: Who governs the chain. Unset until a quorum has proven it.
                  type: object
                  required:
                    - threshold
                    - keys
                  properties:
                    threshold:
                      description: Number of approvals that a proposal needs.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    keys:
                      description: "Ed25519 or hybrid public keys that govern everything, hexadecimal. Empty: no key can change money or institutions."
                      type: array
                      maxItems: 32
                      items:
                        type: string
                        maxLength: 64
                      x-kubernetes-list-type: atomic
                    proposals:
                      description: Open proposals.
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        required:
                          - id
                          - summary
                          - expiresAt
                          - approvals
                        properties:
                          id:
                            description: Digest that approvals sign, hexadecimal.
                            type: string
                            maxLength: 64
                          summary:
                            description: What it does, in one line.
                            type: string
                            maxLength: 256
                          expiresAt:
                            description: When it lapses, RFC 3339.
                            type: string
                            maxLength: 32
                          approvals:
                            description: Public keys that have approved it.
                            type: array
                            maxItems: 32
                            items:
                              type: string
                              maxLength: 64
                            x-kubernetes-list-type: atomic
                          document:
                            description: The proposal as JSON. Unset if the status has no room for it.
                            type: string
                            maxLength: 65536
                      x-kubernetes-list-type: atomic
                    transactions:
                      description: The last transactions that users submitted through this swarm.
                      type: array
                      maxItems: 16
                      items:
                        type: object
                        required:
                          - id
                          - outcome
                          - message
                        properties:
                          id:
                            description: ID that its submitter chose.
                            type: string
                            maxLength: 64
                          outcome:
                            description: "Recorded: the proposal needs more approvals. Superseded: a later order of the same key was executed first."
                            type: string
                            enum:
                              - Pending
                              - Recorded
                              - Granted
                              - Refused
                              - Superseded
                          message:
                            description: Reason, or what the transaction waits for; may be empty.
                            type: string
                            maxLength: 1024
                      x-kubernetes-list-type: atomic
                announcedChanges:
                  description: Changes that weaken a bank's control, and can be cancelled until they are due (docs/operations/controls.md). Unset while there is none.
                  type: array
                  maxItems: 128
                  items:
                    type: object
                    required:
                      - bic
                      - control
                      - value
                      - dueAt
                      - by
                    properties:
                      bic:
                        description: BIC of the bank.
                        type: string
                        maxLength: 11
                      control:
                        description: The control that is weakened.
                        type: string
                        enum:
                          - delaySeconds
                          - approveEntries
                          - approveReleases
                          - zones
                          - screening
                          - webhooks
                          - headerSigners
                          - latePayments
                          - retentionDays
                          - lock
                          - backupLock
                          - trailGigabytes
                          - personalDataDays
                          - erasures
                          - legalHold
                          - governedHold
                      value:
                        description: Its next value as JSON, cut if it is long. `swarm bank policy` shows all of it.
                        type: string
                        maxLength: 512
                      dueAt:
                        description: When it takes effect, RFC 3339.
                        type: string
                        maxLength: 32
                      by:
                        description: Who has ordered it.
                        type: string
                        enum:
                          - bank
                          - governance
                  x-kubernetes-list-type: atomic
                turn:
                  description: The turns in which sites begin drains, restarts and scaling. Unset with a single site.
                  type: object
                  required:
                    - sites
                    - nextAt
                  properties:
                    sites:
                      description: Sites whose turn it is.
                      type: array
                      maxItems: 256
                      items:
                        type: string
                        maxLength: 63
                      x-kubernetes-list-type: atomic
                    nextAt:
                      description: When this site's open or next turn begins.
                      type: string
                      format: date-time
                rollout:
                  description: The current or last rollout.
                  type: object
                  required:
                    - stage
                    - revision
                    - updatedSeats
                    - updatedPower
                  properties:
                    stage:
                      description: Stage of the rollout.
                      type: string
                      enum:
                        - Idle
                        - Restarting
                        - Starting
                        - Shadowing
                        - AwaitingPromotion
                        - Promoting
                        - Promoted
                        - RollingBack
                        - Recovering
                    revision:
                      description: Revision that is being rolled out, or the current one.
                      type: string
                      maxLength: 80
                    fromRelease:
                      description: Release that the rollout replaces. Unset when idle.
                      type: string
                      maxLength: 128
                    toRelease:
                      description: Release that the rollout brings. Unset when idle.
                      type: string
                      maxLength: 128
                    previous:
                      description: "Revision to which the rollout can go back. Unset: none."
                      type: string
                      maxLength: 80
                    rejected:
                      description: Revision that the spec asks for, and that was rolled back. `swarm rollout retry` tries it again.
                      type: string
                      maxLength: 80
                    seats:
                      description: Both identities of every seat, while a green fleet runs.
                      type: array
                      maxItems: 768
                      items:
                        type: object
                        required:
                          - seat
                          - blue
                          - green
                          - holder
                        properties:
                          seat:
                            description: Seat.
                            type: string
                            maxLength: 63
                          blue:
                            description: Identity that runs the former revision.
                            type: string
                            maxLength: 80
                          green:
                            description: Identity that runs the new revision.
                            type: string
                            maxLength: 80
                          holder:
                            description: Which of the two holds the seat.
                            type: string
                            enum:
                              - blue
                              - green
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - seat
                    startedSeats:
                      description: Number of greens started so far. Unset without a green fleet.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    updatedSeats:
                      description: Number of seats that run the new revision.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    updatedPower:
                      description: Voting power of these seats.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    shadowedBlocks:
                      description: Blocks that the green fleet has executed with matching state roots so far.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    shadowedPayments:
                      description: Payments in these blocks.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    excludedDefectsPerMillion:
                      description: Rate of defective payments that these results exclude with 95 % confidence, per million.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    waived:
                      description: True if a user has ordered the promotion without waiting for `rollout.shadow`.
                      type: boolean
                    expectedAt:
                      description: "When the greens will have met `rollout.shadow` at the present pace. Unset: not known, or they have."
                      type: string
                      format: date-time
                    paused:
                      description: "Whether a user has paused the rollout. Default: `false`."
                      type: boolean
                    waitingFor:
                      description: "What the rollout waits for; empty: nothing."
                      type: string
                      maxLength: 1024
                    waitingReason:
                      description: The same in one word, such as SettlementSuffers.
                      type: string
                      maxLength: 80
                    analysis:
                      description: Comparison of the seats that moved with the others, since the last step.
                      type: array
                      maxItems: 5
                      items:
                        type: object
                        required:
                          - metric
                          - verdict
                          - windows
                          - changedSamples
                          - othersSamples
                          - changedValue
                          - othersValue
                          - excess
                          - t
                          - p
                          - message
                        properties:
                          metric:
                            description: Metric that was compared.
                            type: string
                            enum:
                              - FinalityLatency
                              - ViewTimeouts
                              - MissedVotes
                              - ExecutionLag
                              - Rejections
                          verdict:
                            description: "What the comparison shows about the changed seats. Unclear: neither is proven."
                            type: string
                            enum:
                              - NotWorse
                              - Worse
                              - Unclear
                          windows:
                            description: Number of time windows that were compared, the same for all seats.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          changedSamples:
                            description: "Samples of the changed seats: views, messages or moments."
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          othersSamples:
                            description: Samples of the other seats.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          changedValue:
                            description: Value for the changed seats. Proportion of events; for latencies the 95th percentile, seconds; for lags the mean, blocks.
                            type: number
                          othersValue:
                            description: The same value for the other seats.
                            type: number
                          excess:
                            description: "By how much the changed seats are worse than the margin allows, mean over the windows. Below 0: they are not."
                            type: number
                          t:
                            description: Student's t of that mean.
                            type: number
                          p:
                            description: "Always-valid p-value: it holds however often the test is evaluated."
                            type: number
                          message:
                            description: Human-readable result.
                            type: string
                            maxLength: 1024
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - metric
                    message:
                      description: "Reason for the rollback; empty: there is none."
                      type: string
                      maxLength: 1024
                    since:
                      description: When the stage began; after a rollback, when the rollback was complete. Unset when there is no rollout.
                      type: string
                      format: date-time
                    until:
                      description: When the former fleet is removed. Unset before promotion.
                      type: string
                      format: date-time
                canary:
                  description: "The canary that the spec asks for. Unset: none."
                  type: object
                  required:
                    - stage
                    - seats
                    - revision
                  properties:
                    stage:
                      description: Stage of the trial. Inconclusive ends it in the same way as Aborted.
                      type: string
                      enum:
                        - Waiting
                        - Starting
                        - Watching
                        - Promoted
                        - Aborted
                        - Inconclusive
                    seats:
                      description: Seats that have, or had, the overrides.
                      type: array
                      maxItems: 85
                      items:
                        type: string
                        maxLength: 63
                      x-kubernetes-list-type: atomic
                    revision:
                      description: Revision of these seats' pods.
                      type: string
                      maxLength: 80
                    since:
                      description: When all of these seats voted with the overrides.
                      type: string
                      format: date-time
                    until:
                      description: When the verdict is due.
                      type: string
                      format: date-time
                    analysis:
                      description: Comparison of these seats with the others so far.
                      type: array
                      maxItems: 5
                      items:
                        type: object
                        required:
                          - metric
                          - verdict
                          - windows
                          - changedSamples
                          - othersSamples
                          - changedValue
                          - othersValue
                          - excess
                          - t
                          - p
                          - message
                        properties:
                          metric:
                            description: Metric that was compared.
                            type: string
                            enum:
                              - FinalityLatency
                              - ViewTimeouts
                              - MissedVotes
                              - ExecutionLag
                              - Rejections
                          verdict:
                            description: "What the comparison shows about the changed seats. Unclear: neither is proven."
                            type: string
                            enum:
                              - NotWorse
                              - Worse
                              - Unclear
                          windows:
                            description: Number of time windows that were compared, the same for all seats.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          changedSamples:
                            description: "Samples of the changed seats: views, messages or moments."
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          othersSamples:
                            description: Samples of the other seats.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          changedValue:
                            description: Value for the changed seats. Proportion of events; for latencies the 95th percentile, seconds; for lags the mean, blocks.
                            type: number
                          othersValue:
                            description: The same value for the other seats.
                            type: number
                          excess:
                            description: "By how much the changed seats are worse than the margin allows, mean over the windows. Below 0: they are not."
                            type: number
                          t:
                            description: Student's t of that mean.
                            type: number
                          p:
                            description: "Always-valid p-value: it holds however often the test is evaluated."
                            type: number
                          message:
                            description: Human-readable result.
                            type: string
                            maxLength: 1024
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - metric
                    message:
                      description: The verdict and its reason; empty before the verdict.
                      type: string
                      maxLength: 1024
                    waitingFor:
                      description: "What the trial waits for; empty: nothing."
                      type: string
                      maxLength: 1024
                archive:
                  description: "The archive, as validators see it. Unset: the spec has none."
                  type: object
                  required:
                    - state
                    - message
                  properties:
                    state:
                      description: "Behind: by more than 15 minutes. Failing: an archiver reports a failure or a damaged object."
                      type: string
                      enum:
                        - Current
                        - Behind
                        - Failing
                        - Unknown
                    message:
                      description: The state in a sentence.
                      type: string
                      maxLength: 1024
                recoveryPoint:
                  description: What a restore would lose if all validators' volumes were lost now. Unset in hibernation.
                  type: object
                  required:
                    - basis
                    - message
                  properties:
                    basis:
                      description: "Archive: a restore replays the archive on a checkpoint. Checkpoint: the swarm has no archive in a bucket. None: it has no checkpoint to begin with."
                      type: string
                      enum:
                        - Archive
                        - Checkpoint
                        - None
                        - Unknown
                    seconds:
                      description: "A restore would lose at most the blocks of so many seconds, rounded up. 0: nothing has happened since. Unset with None and Unknown."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    message:
                      description: The same in a sentence.
                      type: string
                      maxLength: 1024
                gatewayGroups:
                  description: The groups of gateways. Unset while the spec has none.
                  type: array
                  maxItems: 101
                  items:
                    type: object
                    required:
                      - name
                      - banks
                      - replicas
                      - readyReplicas
                    properties:
                      name:
                        description: Name of the group, or `default` for the gateways of the banks that are in none.
                        type: string
                        maxLength: 14
                      banks:
                        description: Number of banks that it serves.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      replicas:
                        description: Gateways that the spec or an autoscaler asks for.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      readyReplicas:
                        description: Gateways that take payments.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      address:
                        description: Address of its load balancer.
                        type: string
                        maxLength: 253
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                link:
                  description: A shard's link, as its relayer sees it.
                  type: object
                  required:
                    - toHub
                    - fromHub
                  properties:
                    toHub:
                      description: Packets from the shard to the hub.
                      type: object
                      required:
                        - state
                        - message
                      properties:
                        state:
                          description: "Stale: no packet of the last minute is known. Withheld: the receiver has not credited all that was sent."
                          type: string
                          enum:
                            - Current
                            - Withheld
                            - Stale
                            - Unknown
                        ageMinutes:
                          description: Whole minutes since the newest packet. Unset while unknown, and before the first.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        message:
                          description: Why it is not current.
                          type: string
                          maxLength: 1000
                    fromHub:
                      description: Packets from the hub to the shard.
                      type: object
                      required:
                        - state
                        - message
                      properties:
                        state:
                          description: "Stale: no packet of the last minute is known. Withheld: the receiver has not credited all that was sent."
                          type: string
                          enum:
                            - Current
                            - Withheld
                            - Stale
                            - Unknown
                        ageMinutes:
                          description: Whole minutes since the newest packet. Unset while unknown, and before the first.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        message:
                          description: Why it is not current.
                          type: string
                          maxLength: 1000
                shards:
                  description: A hub's shards, each with its worse direction.
                  type: array
                  maxItems: 256
                  items:
                    type: object
                    required:
                      - name
                      - swarm
                      - state
                    properties:
                      name:
                        description: Name of the link.
                        type: string
                        maxLength: 63
                      swarm:
                        description: Name of the shard's ValidatorSwarm.
                        type: string
                        maxLength: 63
                      state:
                        description: "Stale: no packet of the last minute is known. Withheld: the receiver has not credited all that was sent."
                        type: string
                        enum:
                          - Current
                          - Withheld
                          - Stale
                          - Unknown
                      opened:
                        description: Its link was opened. The entry then outlasts its swarm, until the link is retired.
                        type: boolean
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                unreachablePeers:
                  description: "Members that this swarm's validators cannot connect to, by address. Unset: none is reported."
                  type: array
                  maxItems: 32
                  items:
                    type: object
                    required:
                      - seat
                      - address
                      - reason
                      - message
                      - from
                    properties:
                      seat:
                        description: Name of the member.
                        type: string
                        maxLength: 63
                      address:
                        description: The multiaddress that was dialled.
                        type: string
                        maxLength: 256
                      reason:
                        description: Kind of the last failure, such as NoSuchName, WrongKey or ProxyHeader.
                        type: string
                        maxLength: 63
                      message:
                        description: The failure in words.
                        type: string
                        maxLength: 256
                      from:
                        description: Up to four of the pods that report it.
                        type: array
                        maxItems: 4
                        items:
                          type: string
                          maxLength: 80
                        x-kubernetes-list-type: atomic
                  x-kubernetes-list-type: atomic
                lastCheckpoint:
                  description: Newest checkpoint kept outside the validators' volumes.
                  type: object
                  required:
                    - name
                    - height
                    - epoch
                    - stateRoot
                    - completedAt
                    - verified
                  properties:
                    name:
                      description: Name of the SwarmCheckpoint.
                      type: string
                      maxLength: 253
                    height:
                      description: Height of the checkpoint, blocks.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    epoch:
                      description: Epoch of the checkpoint.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    stateRoot:
                      description: Certified state root, hexadecimal.
                      type: string
                      maxLength: 64
                    completedAt:
                      description: When the checkpoint was written.
                      type: string
                      format: date-time
                    verified:
                      description: Whether the checkpoint was restored and replayed.
                      type: boolean
                restorePoint:
                  description: How far a restore gets with the archive's blocks. Present until the swarm has joined its new chain.
                  type: object
                  required:
                    - observedGeneration
                    - message
                  properties:
                    observedGeneration:
                      description: Generation of the spec that this describes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    chainId:
                      description: ID of the chain that is restored, hexadecimal.
                      type: string
                      maxLength: 64
                    height:
                      description: Last block that the restore keeps. Absent until the replay has ended.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    stateRoot:
                      description: Certified state root at that height, hexadecimal.
                      type: string
                      maxLength: 64
                    time:
                      description: Time of that block.
                      type: string
                      format: date-time
                    archiveHeight:
                      description: Last block of the archive; 0 if none was found.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    message:
                      description: The same in words, with what stopped the replay or what it waits for.
                      type: string
                      maxLength: 2048
                stateVersion:
                  description: Serial number and digest of the operator's own notes in the ConfigMap `<swarm>-state`. Do not edit.
                  type: string
                  pattern: ^\d{1,15}-[0-9a-f]{0,32}$
                  maxLength: 48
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
            - rule: size(self.spec.regions.filter(r, size(self.metadata.name) + size(r.name) > 50)) == 0
              message: The names of a swarm and its region may have at most 50 characters together. Shorten one of them.
              messageExpression: "'The names %s and %s have more than 50 characters together. Shorten one of them.'.format([self.metadata.name, self.spec.regions.filter(r, size(self.metadata.name) + size(r.name) > 50)[0].name])"
              fieldPath: .spec.regions
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.chainId) && oldSelf.status.chainId != '' && !(has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.type == 'GenesisMatches' && c.status == 'False'))) || (self.spec.faultModel == oldSelf.spec.faultModel)"
              message: "This cannot change: the quorum of every signed block depends on it. Set it back, or start a new swarm."
              reason: FieldValueForbidden
              fieldPath: .spec.faultModel
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.chainId) && oldSelf.status.chainId != '' && !(has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.type == 'GenesisMatches' && c.status == 'False'))) || (self.spec.genesis == oldSelf.spec.genesis || (self.spec.genesis.governance == oldSelf.spec.genesis.governance && self.spec.genesis.expiryWindowSeconds == oldSelf.spec.genesis.expiryWindowSeconds && self.spec.genesis.duplicateWindowDays == oldSelf.spec.genesis.duplicateWindowDays && has(self.spec.genesis.controls) == has(oldSelf.spec.genesis.controls) && (!has(self.spec.genesis.controls) || self.spec.genesis.controls == oldSelf.spec.genesis.controls) && has(self.spec.genesis.delegate) == has(oldSelf.spec.genesis.delegate) && (!has(self.spec.genesis.delegate) || self.spec.genesis.delegate == oldSelf.spec.genesis.delegate) && has(self.spec.genesis.keyApproval) == has(oldSelf.spec.genesis.keyApproval) && (!has(self.spec.genesis.keyApproval) || self.spec.genesis.keyApproval == oldSelf.spec.genesis.keyApproval) && self.spec.genesis.institutions.map(i, [i.bic, has(i.name) ? i.name : '', has(i.zone) ? i.zone : '', has(i.key) ? i.key : '', has(i.lei) ? i.lei : '', has(i.home) ? i.home : '', has(i.secondReference) ? i.secondReference : '', has(i.latePayments) ? i.latePayments : '', has(i.access) ? 'own' : '', has(i.approveEntries) ? (i.approveEntries ? 'on' : 'off') : '', has(i.approveReleases) ? (i.approveReleases ? 'on' : 'off') : '', has(i.reachableParties) ? i.reachableParties.join(' ') : '']) == oldSelf.spec.genesis.institutions.map(i, [i.bic, has(i.name) ? i.name : '', has(i.zone) ? i.zone : '', has(i.key) ? i.key : '', has(i.lei) ? i.lei : '', has(i.home) ? i.home : '', has(i.secondReference) ? i.secondReference : '', has(i.latePayments) ? i.latePayments : '', has(i.access) ? 'own' : '', has(i.approveEntries) ? (i.approveEntries ? 'on' : 'off') : '', has(i.approveReleases) ? (i.approveReleases ? 'on' : 'off') : '', has(i.reachableParties) ? i.reachableParties.join(' ') : '']) && self.spec.genesis.institutions.filter(i, has(i.access)).map(i, i.access) == oldSelf.spec.genesis.institutions.filter(i, has(i.access)).map(i, i.access) && self.spec.genesis.accounts.map(a, [a.institution, a.currency, has(a.balance) ? a.balance : '0', has(a.debitCap) ? a.debitCap : '0', has(a.perPaymentLimit) ? a.perPaymentLimit : '', has(a.perDayLimit) ? a.perDayLimit : '', has(a.name) ? a.name : '', has(a.iban) ? a.iban : '', has(a.confirmInstant) && a.confirmInstant ? 'on' : '', has(a.queue) && a.queue ? 'on' : '', has(a.funding) && a.funding ? 'on' : '']) == oldSelf.spec.genesis.accounts.map(a, [a.institution, a.currency, has(a.balance) ? a.balance : '0', has(a.debitCap) ? a.debitCap : '0', has(a.perPaymentLimit) ? a.perPaymentLimit : '', has(a.perDayLimit) ? a.perDayLimit : '', has(a.name) ? a.name : '', has(a.iban) ? a.iban : '', has(a.confirmInstant) && a.confirmInstant ? 'on' : '', has(a.queue) && a.queue ? 'on' : '', has(a.funding) && a.funding ? 'on' : ''])))"
              message: "This cannot change: the chain has started from it. Set it back and change institutions, accounts or governance keys by a governance transaction."
              reason: FieldValueForbidden
              fieldPath: .spec.genesis
            - rule: "!(has(oldSelf.status) && has(oldSelf.status.chainId) && oldSelf.status.chainId != '' && !(has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.type == 'GenesisMatches' && c.status == 'False'))) || has(self.spec.restoreFrom) == has(oldSelf.spec.restoreFrom)"
              message: "This cannot be added or removed: the chain has started. Set it back, or start a new swarm with it."
              reason: FieldValueForbidden
              fieldPath: .spec.restoreFrom
          description: A swarm of validators that settles payments with Byzantine-fault-tolerant finality.
