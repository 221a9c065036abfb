# Made by `npm run generate` from tools/monitoring/.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: validator-swarm
  labels:
    app.kubernetes.io/name: validator-swarm
spec:
  namespaceSelector:
    any: true
  selector:
    matchLabels:
      app.kubernetes.io/name: validator-swarm
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - sourceLabels:
            - __meta_kubernetes_namespace
            - __meta_kubernetes_pod_label_app_kubernetes_io_instance
          separator: /
          targetLabel: swarm
        - sourceLabels:
            - __meta_kubernetes_pod_label_validatorswarm_io_gateway_group
          targetLabel: gateway_group
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: validator-swarm-operator
  labels:
    app.kubernetes.io/name: validator-swarm-operator
spec:
  namespaceSelector:
    any: true
  selector:
    matchLabels:
      app.kubernetes.io/name: validator-swarm-operator
  podMetricsEndpoints:
    - port: health
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: validator-swarm
  labels:
    app.kubernetes.io/name: validator-swarm
spec:
  groups:
    - name: validator-swarm
      rules:
        - record: swarm:payments_settled:rate5m
          expr: max by (swarm) (rate(ledger_payments_total{result="settled"}[5m]) unless ignoring (result) consensus_voting == 0)
        - record: swarm:settlement_latency_seconds:p99_5m
          expr: histogram_quantile(0.99, sum by (swarm, le) (rate(settlement_latency_seconds_bucket[5m])))
        - record: swarm:settled_height
          expr: max by (swarm) (consensus_height{state="settled"}) > 0
        - record: swarm:settled_height:changes2m
          expr: changes(swarm:settled_height[2m])
        - record: swarm:seats_to_spare
          expr: min by (swarm) (floor((max by (swarm) (operator_swarm_power{state="available"}) - max by (swarm) (operator_swarm_power{state="quorum"})) / max by (swarm) (operator_seat_power)) or operator_swarm_spare_seats)
        - alert: SwarmForked
          expr: max by (swarm) (operator_swarm_forked_height)
          labels:
            severity: critical
          annotations:
            summary: The chain of {{ $labels.swarm }} has forked
            description: Two different blocks are final at height {{ $value }}. Stop accepting payments; `swarm chain verify` shows both blocks.
            runbook_url: /d/swarm-runbooks?viewPanel=967840&section=swarmforked
        - alert: SwarmNotSettling
          expr: |-
            swarm:settled_height:changes2m == 0 and on (swarm) swarm:settled_height
            or
            swarm:seats_to_spare < 0 unless on (swarm) swarm:settled_height:changes2m > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.swarm }} settles no payments"
            description: "No accepted payment is lost: payments settle once a quorum of validators votes again."
            runbook_url: /d/swarm-runbooks?viewPanel=795256&section=swarmnotsettling
        - alert: ResidencyZoneUnavailable
          expr: max by (swarm, zone) (residency_zone_unavailable and on (swarm, seat) changes(consensus_height{state="settled"}[2m]) > 0) > 0
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: Residency zone {{ $labels.zone }} of {{ $labels.swarm }} cannot sign
            description: Its banks cannot send payments. All other payments settle.
            runbook_url: /d/swarm-runbooks?viewPanel=470170&section=residencyzoneunavailable
        - alert: SwarmOneFailureFromStopping
          expr: sum by (swarm, seat, region) (operator_seat_power{voting=~"no|unknown"}) > 0 and on (swarm) swarm:seats_to_spare == 0
          for: 15m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.swarm }} stops settling with the next failure"
            description: "{{ $labels.seat }} in {{ $labels.region }} does not vote, and the operator has not replaced it."
            runbook_url: /d/swarm-runbooks?viewPanel=242236&section=swarmonefailurefromstopping
        - alert: ValidatorMisbehaves
          expr: |-
            sum by (swarm) (increase(consensus_equivocations_total[10m])) > 0
            or
            max by (swarm) (consensus_quarantined unless on (swarm, seat) operator_seat_power{voting="yes"}) > 0
          labels:
            severity: critical
          annotations:
            summary: A validator of {{ $labels.swarm }} signed contradictory messages, or computed a wrong state
            description: Settled payments are safe as long as validators with at most F power do this. A key may have been stolen.
            runbook_url: /d/swarm-runbooks?viewPanel=755131&section=validatormisbehaves
        - alert: SignatureRefused
          expr: |-
            sum by (swarm, seat) (increase(signing_refused_total[10m])) > 0
            or
            max by (swarm, seat) (signing_record_outdated) > 0
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.seat }} of {{ $labels.swarm }} tried to contradict its own signatures, and was stopped"
            description: No wrong signature left the validator. Its release has a bug, or its volume was restored from an old copy.
            runbook_url: /d/swarm-runbooks?viewPanel=464529&section=signaturerefused
        - alert: GatewayRejectingPayments
          expr: sum by (swarm) (rate(gateway_submissions_total{outcome=~"busy|unavailable"}[5m])) > 0.5 * sum by (swarm) (rate(gateway_submissions_total[5m])) and on (swarm) swarm:settled_height:changes2m > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Gateways of {{ $labels.swarm }} refuse most payments
            description: Clients have to retry later, because queues are full or no validator answers the gateway.
            runbook_url: /d/swarm-runbooks?viewPanel=438167&section=gatewayrejectingpayments
        - alert: GatewaysUnavailable
          expr: max by (swarm) (operator_swarm_condition{condition="GatewaysAvailable",status="False"}) unless on (swarm) operator_swarm_condition{condition="Ready",status="True"} unless on (swarm) (operator_swarm_condition{condition="QuorumAvailable",status=~"False|Unknown"} unless on (swarm) swarm:settled_height:changes2m > 0)
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: No gateway of {{ $labels.swarm }} takes payments
            description: Banks can neither send payments nor learn their outcomes.
            runbook_url: /d/swarm-runbooks?viewPanel=624672&section=gatewaysunavailable
        - alert: GatewayGroupUnavailable
          expr: max by (swarm, group) (operator_gateway_group_replicas{state="ready"}) == 0 and max by (swarm, group) (operator_gateway_group_replicas{state="wanted"}) > 0 and on (swarm) operator_swarm_condition{condition="Ready",status="True"}
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: No gateway of the group {{ $labels.group }} of {{ $labels.swarm }} takes payments
            description: Its banks can neither send payments nor learn their outcomes. Other groups' banks are served.
            runbook_url: /d/swarm-runbooks?viewPanel=824129&section=gatewaygroupunavailable
        - alert: InstitutionKeyUnusable
          expr: min by (swarm, bic) (gateway_key_usable) == 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.bic }} cannot send payments through {{ $labels.swarm }}"
            description: A gateway cannot use the device with this bank's key. Other banks can still send payments.
            runbook_url: /d/swarm-runbooks?viewPanel=319424&section=institutionkeyunusable
        - alert: BankSettingsNotPermitted
          expr: max by (swarm, bic, control) (gateway_settings_not_permitted) > 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: The control {{ $labels.control }} of {{ $labels.bic }} does not permit a gateway's settings in {{ $labels.swarm }}
            description: That gateway signs nothing for the bank, or does not call its webhook. Other banks are served.
            runbook_url: /d/swarm-runbooks?viewPanel=370619&section=banksettingsnotpermitted
        - alert: ControlChangeAnnounced
          expr: max by (swarm, bic, control) (operator_control_change_due_timestamp_seconds)
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: The control {{ $labels.control }} of {{ $labels.bic }} is going to be weakened in {{ $labels.swarm }}
            description: Check that the change is wanted. It can be cancelled until the time that `swarm status` shows.
            runbook_url: /d/swarm-runbooks?viewPanel=442344&section=controlchangeannounced
        - alert: WrappingKeyUnavailable
          expr: max by (swarm) (operator_swarm_condition{condition="WrappingKeyAvailable",status=~"False|Unknown"})
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "Validators of {{ $labels.swarm }} may not start again: their wrapping key is missing, wrong or unreachable"
            description: Drains and restarts wait. The condition WrappingKeyAvailable says what to restore.
            runbook_url: /d/swarm-runbooks?viewPanel=371208&section=wrappingkeyunavailable
        - alert: ExpiryImminent
          expr: min by (swarm, kind, party, name) (deadline_timestamp_seconds{stage="expiry"}) and min by (swarm, kind, party, name) (deadline_timestamp_seconds{stage="urgent"}) < time()
          for: 15m
          labels:
            severity: critical
          annotations:
            summary: Renew the {{ $labels.kind }} {{ $labels.name }}{{ with $labels.party }} of {{ . }}{{ end }}{{ with $labels.swarm }} at {{ . }}{{ end }}
            description: It lasts until {{ $value | humanizeTimestamp }}. The page on upkeep says who renews each kind, and how.
            runbook_url: /d/swarm-runbooks?viewPanel=179901&section=expiryimminent
        - alert: RenewalDue
          expr: min by (swarm, kind, party, name) (deadline_timestamp_seconds{stage="expiry"}) and min by (swarm, kind, party, name) (deadline_timestamp_seconds{stage="due"}) < time()
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Renew the {{ $labels.kind }} {{ $labels.name }}{{ with $labels.party }} of {{ . }}{{ end }}{{ with $labels.swarm }} at {{ . }}{{ end }}
            description: It lasts until {{ $value | humanizeTimestamp }}. The page on upkeep says who renews each kind, and how.
            runbook_url: /d/swarm-runbooks?viewPanel=279461&section=renewaldue
        - alert: RevocationListStale
          expr: min by (swarm, bic, authority) (gateway_revocation_list_current) == 0
          for: 60m
          labels:
            severity: warning
          annotations:
            summary: Gateways of {{ $labels.swarm }} get no current revocation list of {{ $labels.authority }} at {{ $labels.bic }}
            description: They miss new revocations, and one that starts now may refuse that authority's certificates.
            runbook_url: /d/swarm-runbooks?viewPanel=335784&section=revocationliststale
        - alert: RevocationListMissing
          expr: min by (swarm, bic, authority) (gateway_revocation_list_end_timestamp_seconds) < time() + 2 * 86400
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: Certificates of {{ $labels.authority }} at {{ $labels.bic }} get 503 in {{ $labels.swarm }}, now or within two days
            description: A gateway has no revocation list of that authority, or its last one is about to end. Other banks are served.
            runbook_url: /d/swarm-runbooks?viewPanel=745057&section=revocationlistmissing
        - alert: RevocationListMismatch
          expr: sum by (swarm, bic, authority) (increase(gateway_revocation_list_refusals_total{cause="distribution-point"}[15m])) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "Certificates of {{ $labels.authority }} at {{ $labels.bic }} get 503 in {{ $labels.swarm }}: its list does not cover them"
            description: The revocation list names a distribution point that they do not. Other banks are served.
            runbook_url: /d/swarm-runbooks?viewPanel=331355&section=revocationlistmismatch
        - alert: CallersRefused
          expr: sum by (swarm) (increase(gateway_access_refusals_total{kind=~"certificate|permission"}[10m])) > 20
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Gateways of {{ $labels.swarm }} keep refusing a certificate or a permission
            description: A bank is locked out, or someone tries what they may not. The security log names the callers.
            runbook_url: /d/swarm-runbooks?viewPanel=699403&section=callersrefused
        - alert: SecurityLogNotFiled
          expr: max by (swarm) (gateway_security_log_failing_seconds) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The security log of {{ $labels.swarm }} does not reach its store
            description: Gateways keep it in memory for a while, and still write it to their standard output.
            runbook_url: /d/swarm-runbooks?viewPanel=998543&section=securitylognotfiled
        - alert: VolumeFillingUp
          expr: |-
            min by (swarm, seat) (storage_available_bytes < storage_log_bytes
            or storage_available_bytes < 1.5 * storage_reserve_bytes)
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The volume of {{ $labels.seat }} of {{ $labels.swarm }} fills up
            description: It has room for {{ $value | humanize1024 }}B more, and then stops voting. The other volumes hold the same blocks.
            runbook_url: /d/swarm-runbooks?viewPanel=194716&section=volumefillingup
        - alert: NettingVolumeFillingUp
          expr: min by (swarm, pod) (gateway_volume_free_ratio) < 0.1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The volume of {{ $labels.pod }} of {{ $labels.swarm }} fills up
            description: "{{ $value | humanizePercentage }} of its capacity is free. With a full volume, the netting writer takes no payments."
            runbook_url: /d/swarm-runbooks?viewPanel=330166&section=nettingvolumefillingup
        - alert: NettingWriterNotReady
          expr: min by (swarm, bic) (gateway_netting_writer_ready) == 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: The netting writer of {{ $labels.bic }} at {{ $labels.swarm }} is not ready
            description: The bank's netted and ordinary pacs.008 get 503.
            runbook_url: /d/swarm-runbooks?viewPanel=200380&section=nettingwriternotready
        - alert: NettedPaymentsWaiting
          expr: max by (swarm, bic, group, awaited) (gateway_netting_wait_seconds) > 600
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Netted payments of {{ $labels.bic }} at {{ $labels.swarm }} wait for a {{ $labels.awaited }}
            description: The agent of {{ $labels.group }} does not settle or serve them.
            runbook_url: /d/swarm-runbooks?viewPanel=166697&section=nettedpaymentswaiting
        - alert: NettingStoreFillingUp
          expr: max by (swarm, bic) (gateway_netting_store_used_ratio) > 0.45
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The netting store of {{ $labels.bic }} at {{ $labels.swarm }} fills up
            description: Above 60 %, the writer takes no netted payments.
            runbook_url: /d/swarm-runbooks?viewPanel=389207&section=nettingstorefillingup
        - alert: WebhookStalled
          expr: max by (swarm, bic) (gateway_webhook_lag_blocks) > 300 or (max by (swarm, bic) (gateway_webhook_lag_blocks) > 5) > on (swarm) group_left () delta(swarm:settled_height[5m])
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The webhook of {{ $labels.bic }} at {{ $labels.swarm }} is behind
            description: The bank learns of settled payments late, unless it reads its feeds.
            runbook_url: /d/swarm-runbooks?viewPanel=816517&section=webhookstalled
        - alert: WebhookStopped
          expr: max by (swarm, bic, feed) (gateway_webhook_stopped) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The webhook of {{ $labels.bic }} at {{ $labels.swarm }} needs a cursor for "{{ $labels.feed }}"
            description: Nothing of that feed is pushed until the bank says where to continue.
            runbook_url: /d/swarm-runbooks?viewPanel=251991&section=webhookstopped
        - alert: WebhookSenderMissing
          expr: max by (swarm, lease) (gateway_webhook_sender) == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: No gateway of {{ $labels.swarm }} sends webhooks
            description: The gateways cannot use their Lease {{ $labels.lease }}.
            runbook_url: /d/swarm-runbooks?viewPanel=749442&section=webhooksendermissing
        - alert: InstantPaymentsTimingOut
          expr: max by (swarm, bic) (increase(gateway_holds_total{result="timed-out"}[5m])) > 2 + 0.05 * max by (swarm, bic) (sum without (result) (increase(gateway_holds_total[5m])))
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Instant payments to {{ $labels.bic }} at {{ $labels.swarm }} time out
            description: More than 5 % get no decision by their deadline, and are rejected with AB05.
            runbook_url: /d/swarm-runbooks?viewPanel=465732&section=instantpaymentstimingout
        - alert: ScreeningUnavailable
          expr: sum by (swarm, bic) (increase(gateway_screened_payments_total{result="outage"}[5m])) > 0
          for: 6m
          labels:
            severity: critical
          annotations:
            summary: The screening service of {{ $labels.bic }} at {{ $labels.swarm }} gives no verdicts
            description: Its payments are refused or held.
            runbook_url: /d/swarm-runbooks?viewPanel=425826&section=screeningunavailable
        - alert: HeldPaymentExpiring
          expr: min by (swarm, bic) (gateway_review_deadline_timestamp_seconds) - time() < 3 * 86400
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: A payment that waits for the desk of {{ $labels.bic }} at {{ $labels.swarm }} expires within three days
            description: Without a decision it is rejected.
            runbook_url: /d/swarm-runbooks?viewPanel=473280&section=heldpaymentexpiring
        - alert: ParticipantScreeningHit
          expr: max by (swarm, bic) (gateway_screening_directory_hits) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: The screening service of {{ $labels.bic }} at {{ $labels.swarm }} does not clear a participant
            description: Nothing is suspended automatically.
            runbook_url: /d/swarm-runbooks?viewPanel=408536&section=participantscreeninghit
        - alert: ParticipantScreeningOverdue
          expr: max by (swarm, bic) (gateway_screening_directory_timestamp_seconds) < time() - 6 * 3600 or max by (swarm, bic) (gateway_screening_directory_timestamp_seconds) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The service of {{ $labels.bic }} at {{ $labels.swarm }} has not screened the participants
            description: No run has succeeded for six hours, or since the gateways started.
            runbook_url: /d/swarm-runbooks?viewPanel=804789&section=participantscreeningoverdue
        - alert: ForkCheckBlind
          expr: max by (swarm) (operator_fork_check_compared) < 2
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: A fork of {{ $labels.swarm }} would go unnoticed
            description: The operator can compare the blocks of fewer than two sites or validators.
            runbook_url: /d/swarm-runbooks?viewPanel=515913&section=forkcheckblind
        - alert: SiteAbsent
          expr: max by (swarm, site) (operator_site_power{voting=~"no|unknown"}) > 0 and on (swarm) operator_site_power{voting="yes"}
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Site {{ $labels.site }} is absent, as seen from {{ $labels.swarm }}
            description: Maintenance at other sites may wait until it votes again, or is expelled.
            runbook_url: /d/swarm-runbooks?viewPanel=474684&section=siteabsent
        - alert: ProposalExpiring
          expr: min by (swarm) (operator_proposal_expiry_timestamp_seconds) - time() < 86400
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: A proposal on the chain of {{ $labels.swarm }} expires within a day
            description: It lacks approvals. `swarm governance proposals` shows it.
            runbook_url: /d/swarm-runbooks?viewPanel=626801&section=proposalexpiring
        - alert: SwarmSeatMissing
          expr: sum by (swarm, seat, region) (operator_seat_power{voting=~"no|unknown"}) > 0 and on (swarm) swarm:seats_to_spare > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.seat }} of {{ $labels.swarm }} does not vote"
            description: The operator has not replaced it yet. Until then the swarm can lose {{ $value }} less voting power than planned.
            runbook_url: /d/swarm-runbooks?viewPanel=470245&section=swarmseatmissing
        - alert: ValidatorStorageCorrupt
          expr: |-
            max by (swarm, seat) (max_over_time(storage_corrupt[30m])) > 0
            or
            max by (swarm, seat) (max_over_time(operator_seat_corrupt[30m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.seat }} of {{ $labels.swarm }} found damage on its volume"
            description: It served none of the damaged bytes. The operator gives the seat a new identity and a new volume.
            runbook_url: /d/swarm-runbooks?viewPanel=556033&section=validatorstoragecorrupt
        - alert: BankNearShare
          expr: max by (swarm, bic, resource) (ledger_share_used_ratio) > 0.8
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.bic }} nears its share of {{ $labels.resource }} at {{ $labels.swarm }}"
            description: It uses {{ $value | humanizePercentage }}. At its share, it is told to send its messages again later.
            runbook_url: /d/swarm-runbooks?viewPanel=660207&section=banknearshare
        - alert: SwarmNearCapacity
          expr: |-
            max by (swarm) (sum by (swarm, seat, pod) (increase(ledger_payments_total[1d])) / max by (swarm, seat, pod) (capacity_daily_payments)) > 0.8
            or max by (swarm) (storage_remembered_ids / capacity_remembered_ids) > 0.8
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: The load of {{ $labels.swarm }} nears its declared capacity
            description: It uses {{ $value | humanizePercentage }}. Beyond it, all validators need more memory and space.
            runbook_url: /d/swarm-runbooks?viewPanel=309022&section=swarmnearcapacity
        - alert: SwarmUndersized
          expr: max by (swarm) (operator_swarm_condition{condition="CapacitySufficient",status="False"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: The spec of {{ $labels.swarm }} cannot carry its declared capacity
            description: The condition CapacitySufficient names the fields that are too small.
            runbook_url: /d/swarm-runbooks?viewPanel=139751&section=swarmundersized
        - alert: PendingPayloadsMissing
          expr: max by (swarm, seat) (storage_missing_payloads) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.seat }} of {{ $labels.swarm }} lacks payloads of pending payments"
            description: It may be unable to deliver these payments when they settle.
            runbook_url: /d/swarm-runbooks?viewPanel=921154&section=pendingpayloadsmissing
        - alert: SettlementSlow
          expr: swarm:settlement_latency_seconds:p99_5m > 5
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Payments of {{ $labels.swarm }} settle slowly
            description: One payment in a hundred takes {{ $value | humanizeDuration }} or longer from acceptance to settlement.
            runbook_url: /d/swarm-runbooks?viewPanel=861714&section=settlementslow
        - alert: DateUnconfirmed
          expr: count by (swarm) (consensus_date_problem{problem=~"unconfirmed|confirmed"} == 1)
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: Validators of {{ $labels.swarm }} wait for a confirmation of the date
            description: By their clocks the newest block is older than maxTimeGap. Check the clocks before you confirm.
            runbook_url: /d/swarm-runbooks?viewPanel=190396&section=dateunconfirmed
        - alert: ChainAheadOfClocks
          expr: count by (swarm) (consensus_date_problem{problem="ahead"} == 1)
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: Block time of {{ $labels.swarm }} is ahead of validators' clocks
            description: Their clocks are slow, or the chain has taken a wrong date and payments expire early.
            runbook_url: /d/swarm-runbooks?viewPanel=326399&section=chainaheadofclocks
        - alert: ValidatorClockSkewed
          expr: max by (swarm, seat) (consensus_clock_offset_seconds > 0.5 or consensus_clock_offset_seconds < -0.25)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The clock of {{ $labels.seat }} of {{ $labels.swarm }} disagrees with the times of blocks
            description: Its clock is wrong, or blocks reach it late. Deadlines may be off by more than a second.
            runbook_url: /d/swarm-runbooks?viewPanel=928628&section=validatorclockskewed
        - alert: SwarmRolloutHalted
          expr: max by (swarm) (operator_swarm_condition{condition="RolloutHealthy",status="False"})
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The rollout of {{ $labels.swarm }} has stopped or was rolled back
            description: All seats still vote. `swarm explain` says why the rollout does not continue.
            runbook_url: /d/swarm-runbooks?viewPanel=582502&section=swarmrollouthalted
        - alert: SwarmCheckpointStale
          expr: max by (swarm) (operator_swarm_condition{condition="CheckpointFresh",status="False"})
          for: 60m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.swarm }} has no recent verified checkpoint, or its newest run left work undone"
            description: The condition CheckpointFresh says why. What the store lacks would be lost with all volumes.
            runbook_url: /d/swarm-runbooks?viewPanel=810794&section=swarmcheckpointstale
        - alert: RecoveryPointTooOld
          expr: |-
            max by (swarm) (operator_recovery_point_seconds{basis=~"Archive|None"}) > 300
            or
            max by (swarm) (operator_recovery_point_seconds{basis="Unknown"}) unless on (swarm) operator_swarm_condition{condition="QuorumAvailable",status=~"False|Unknown"}
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: A restore of {{ $labels.swarm }} would lose more than five minutes
            description: "It would lose the last {{ $value }} seconds. +Inf: there is nothing to restore, or that is unknown. See status.recoveryPoint."
            runbook_url: /d/swarm-runbooks?viewPanel=750629&section=recoverypointtooold
        - alert: SealOverdue
          expr: max by (swarm) (seal_age_seconds) > 300
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: A validator of {{ $labels.swarm }} has no recent post-quantum seal
            description: It cannot seal proofs of the last {{ $value | humanizeDuration }}. Settlement is not affected.
            runbook_url: /d/swarm-runbooks?viewPanel=646609&section=sealoverdue
        - alert: SealChainBroken
          expr: min by (swarm) (seal_gaps) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: No seal covers a change of the validator set of {{ $labels.swarm }}
            description: New sealed proofs do not verify with a trust anchor from before that change.
            runbook_url: /d/swarm-runbooks?viewPanel=516031&section=sealchainbroken
        - alert: ArchiveBehind
          expr: min by (swarm) (archive_headroom_bytes / clamp_min(-deriv(archive_headroom_bytes[1h]), 1) and archive_lag_seconds > 900)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The archive of {{ $labels.swarm }} is more than 15 minutes behind
            description: In {{ $value | humanizeDuration }} validators refuse new payments, to keep the blocks that are not archived.
            runbook_url: /d/swarm-runbooks?viewPanel=669922&section=archivebehind
        - alert: ArchiveLossImminent
          expr: min by (swarm) (archive_headroom_bytes / clamp_min(-deriv(archive_headroom_bytes[1h]), 1) and archive_lag_seconds > 900) < 43200
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Validators of {{ $labels.swarm }} run out of space for unarchived blocks
            description: In {{ $value | humanizeDuration }} validators refuse new payments, to keep the blocks that are not archived.
            runbook_url: /d/swarm-runbooks?viewPanel=877517&section=archivelossimminent
        - alert: ArchiveFailing
          expr: max by (swarm) (archive_problem) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: An archiver of {{ $labels.swarm }} reports a failure
            description: It cannot write, cannot erase, or has found a damaged object. The swarm's status.archive says which.
            runbook_url: /d/swarm-runbooks?viewPanel=344951&section=archivefailing
        - alert: ArchivePayloadsMissing
          expr: max by (swarm) (archive_missing_payloads) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The archive of {{ $labels.swarm }} lacks the details of {{ $value }} payments
            description: No validator has supplied them. The archiver keeps asking, but their holders will prune them.
            runbook_url: /d/swarm-runbooks?viewPanel=134079&section=archivepayloadsmissing
        - alert: ExportNotCurrent
          expr: max by (swarm, export) (operator_export_state{state=~"Behind|Stopped|Unknown"}) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Export {{ $labels.export }} of {{ $labels.swarm }} is stopped, behind or does not answer
            description: Its sink may lack recent bookings. kubectl get swarmexports -o wide says why.
            runbook_url: /d/swarm-runbooks?viewPanel=197380&section=exportnotcurrent
        - alert: LinkStale
          expr: max by (swarm) (operator_link_state{state=~"Stale|Unknown"}) == 1
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: The link of shard {{ $labels.swarm }} carries no packets
            description: Money between shards waits, and suspensions may not arrive. The condition Linked says why.
            runbook_url: /d/swarm-runbooks?viewPanel=652984&section=linkstale
        - alert: ShardTakesNoPayments
          expr: quantile by (swarm) (0.5, ledger_awaits_hub) == 1
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: Swarm {{ $labels.swarm }} takes no payments until it hears from its hub or its shards
            description: Its banks are told to retry. The condition Linked says what it waits for.
            runbook_url: /d/swarm-runbooks?viewPanel=168123&section=shardtakesnopayments
        - alert: ShardUnreachable
          expr: min by (swarm, shard) (gateway_shard_usable) == 0
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: A gateway of {{ $labels.swarm }} cannot read shard {{ $labels.shard }}
            description: There its banks cannot pay, and no bank gets a statement or its total balance.
            runbook_url: /d/swarm-runbooks?viewPanel=791637&section=shardunreachable
        - alert: LinkWithholdsMoney
          expr: max by (swarm) (operator_link_state{state="Withheld"}) == 1
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: The link of shard {{ $labels.swarm }} withholds money
            description: One chain has sent more than the other may credit. Banks cannot spend that part.
            runbook_url: /d/swarm-runbooks?viewPanel=52538&section=linkwithholdsmoney
        - alert: NettingAgentDown
          expr: max by (swarm, group) (operator_netting_agent) unless on (swarm, group) swarm_netting_following == 1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The agent of netting group {{ $labels.group }} of {{ $labels.swarm }} is down or cannot follow its group
            description: No netted payment settles. Other payments and prefunding are safe.
            runbook_url: /d/swarm-runbooks?viewPanel=261399&section=nettingagentdown
        - alert: NettingCycleOverdue
          expr: max by (swarm, group) (swarm_netting_overdue_seconds) > 300
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Accepted payments of netting group {{ $labels.group }} of {{ $labels.swarm }} do not settle
            description: A member does not sign, or the prover fails or is too slow.
            runbook_url: /d/swarm-runbooks?viewPanel=27508&section=nettingcycleoverdue
        - alert: NettingMemberLeftOut
          expr: max by (swarm, group, bic) (max_over_time(swarm_netting_member_left_out[5m])) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Netting group {{ $labels.group }} of {{ $labels.swarm }} settles without {{ $labels.bic }}
            description: The bank does not sign cycles, or makes them fail. Its netted payments wait.
            runbook_url: /d/swarm-runbooks?viewPanel=193663&section=nettingmemberleftout
        - alert: NettingAgentAtRisk
          expr: count by (swarm, group) (swarm_netting_member_silent == 1 or swarm_netting_prover_missing == 1 or swarm_netting_free_bytes < 2e9)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Netting group {{ $labels.group }} of {{ $labels.swarm }} may soon stop settling
            description: A member is silent, or the agent lacks its proving key or disk space.
            runbook_url: /d/swarm-runbooks?viewPanel=891311&section=nettingagentatrisk
        - alert: AuditTrailNotArchived
          expr: min by (swarm, seat) ((audit_trail_limit_bytes - audit_trail_unarchived_bytes) / rate(audit_trail_written_bytes_total[10m])) and on (swarm, seat) audit_trail_unarchived_bytes > 0.5 * audit_trail_limit_bytes unless on (swarm, seat) audit_trail_archive_seen == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The audit trail of {{ $labels.seat }} of {{ $labels.swarm }} is not archived
            description: In {{ $value | humanizeDuration }} its oldest records will be deleted, although no other copy of them exists.
            runbook_url: /d/swarm-runbooks?viewPanel=909103&section=audittrailnotarchived
        - alert: AuditDayUnsigned
          expr: |-
            time() - (max by (swarm) (audit_signed_until_timestamp_seconds) > 0) > 172800
            or
            172800 * (max by (swarm) (audit_trail_archive_seen offset 2d) == 1) unless on (swarm) max_over_time(audit_signed_until_timestamp_seconds[2d]) > 0 unless on (swarm) max_over_time(operator_swarm_condition{condition="AuditSealed",status="False"}[2d])
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: No auditor has signed a day's totals of {{ $labels.swarm }}
            description: The oldest unsigned day began {{ $value | humanizeDuration }} ago.
            runbook_url: /d/swarm-runbooks?viewPanel=184834&section=auditdayunsigned
        - alert: OperatorNotReconciling
          expr: |-
            sum by (lease) (operator_leader) != 1
            or
            absent(operator_leader)
            or
            max by (swarm) (validator_info) unless on (swarm) operator_swarm_condition and on () operator_leader == 1
            or
            max(operator_reconcile_longest_running_seconds) > 120
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: No operator repairs, scales or updates swarms
            description: Payments still settle. Until an operator runs again, failed seats are not replaced, and alerts about missing seats do not work.
            runbook_url: /d/swarm-runbooks?viewPanel=739435&section=operatornotreconciling
