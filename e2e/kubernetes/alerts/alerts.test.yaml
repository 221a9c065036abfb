# Tests for `promtool test rules`: each alert fires for its fault, after its time and not before, and for nothing less.
rule_files: [../../../tools/monitoring/prometheus/rules.yaml]
evaluation_interval: 30s
tests:
  - name: two of four seats are gone for good
    interval: 30s
    input_series:
      - { series: 'operator_swarm_power{swarm="b/q",state="total"}', values: 48x60 }
      - { series: 'operator_swarm_power{swarm="b/q",state="quorum"}', values: 33x60 }
      # One seat is lost at 5 min, another at 10.
      - { series: 'operator_swarm_power{swarm="b/q",state="available"}', values: 48x9 36x9 24x40 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="yes"}', values: 12x9 stale }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="no"}', values: _x10 12x49 }
      - { series: 'operator_seat_power{swarm="b/q",seat="bob",region="us",voting="yes"}', values: 12x60 }
      - { series: operator_leader, values: 1x60 }
    promql_expr_test:
      - { expr: 'swarm:seats_to_spare', eval_time: 4m, exp_samples: [{ labels: 'swarm:seats_to_spare{swarm="b/q"}', value: 1 }] }
      - { expr: 'swarm:seats_to_spare', eval_time: 9m, exp_samples: [{ labels: 'swarm:seats_to_spare{swarm="b/q"}', value: 0 }] }
      - { expr: 'swarm:seats_to_spare', eval_time: 15m, exp_samples: [{ labels: 'swarm:seats_to_spare{swarm="b/q"}', value: -1 }] }
    alert_rule_test:
      - { alertname: SwarmNotSettling, eval_time: 10m30s }
      - alertname: SwarmNotSettling
        eval_time: 11m30s
        exp_alerts: [&notSettling { exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: b/q settles no payments, description: "No accepted payment is lost: payments settle once a quorum of validators votes again.", runbook_url: "/d/swarm-runbooks?viewPanel=795256&section=swarmnotsettling" } }]
      # An alert on the swarm suppresses those on its seats.
      - { alertname: SwarmOneFailureFromStopping, eval_time: 29m }

  - name: one of four seats is gone for good
    interval: 30s
    input_series:
      - { series: 'operator_swarm_power{swarm="b/q",state="quorum"}', values: 33x60 }
      - { series: 'operator_swarm_power{swarm="b/q",state="available"}', values: 36x60 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="unknown"}', values: 12x9 stale }
      # A change from `unknown` to `no` does not restart the alert's time.
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="no"}', values: _x10 12x49 }
    alert_rule_test:
      - { alertname: SwarmOneFailureFromStopping, eval_time: 14m30s }
      - alertname: SwarmOneFailureFromStopping
        eval_time: 15m
        exp_alerts: [&oneFailure { exp_labels: { swarm: b/q, seat: ann, region: eu, severity: critical }, exp_annotations: { summary: b/q stops settling with the next failure, description: "ann in eu does not vote, and the operator has not replaced it.", runbook_url: "/d/swarm-runbooks?viewPanel=242236&section=swarmonefailurefromstopping" } }]
      - { alertname: SwarmSeatMissing, eval_time: 20m }
      - { alertname: SwarmNotSettling, eval_time: 20m }

  - name: one of eight seats is gone, and another may go
    interval: 30s
    input_series:
      - { series: 'operator_swarm_power{swarm="b/q",state="quorum"}', values: 33x60 }
      - { series: 'operator_swarm_power{swarm="b/q",state="available"}', values: 42x60 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="no"}', values: 6x60 }
    alert_rule_test:
      - { alertname: SwarmSeatMissing, eval_time: 14m30s }
      - alertname: SwarmSeatMissing
        eval_time: 15m
        exp_alerts: [{ exp_labels: { swarm: b/q, seat: ann, region: eu, severity: warning }, exp_annotations: { summary: ann of b/q does not vote, description: The operator has not replaced it yet. Until then the swarm can lose 6 less voting power than planned., runbook_url: "/d/swarm-runbooks?viewPanel=470245&section=swarmseatmissing" } }]
      - { alertname: SwarmOneFailureFromStopping, eval_time: 20m }

  - name: one of eight seats is gone, and its residency zone cannot spare another
    interval: 30s
    input_series:
      - { series: 'operator_swarm_power{swarm="b/q",state="quorum"}', values: 33x60 }
      - { series: 'operator_swarm_power{swarm="b/q",state="available"}', values: 42x60 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="no"}', values: 6x60 }
      - { series: 'operator_swarm_spare_seats{swarm="b/q",zone="EU"}', values: 0x60 }
    alert_rule_test:
      - { alertname: SwarmOneFailureFromStopping, eval_time: 15m, exp_alerts: [*oneFailure] }
      - { alertname: SwarmSeatMissing, eval_time: 20m }

  - name: a residency zone cannot sign; in another swarm one validator is cut off
    interval: 30s
    input_series:
      - { series: 'residency_zone_unavailable{swarm="b/q",seat="ann",zone="EU"}', values: 0x9 1x20 }
      - { series: 'residency_zone_unavailable{swarm="b/q",seat="ann",zone="US"}', values: 0x30 }
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1+1x30 }
      - { series: 'residency_zone_unavailable{swarm="b/r",seat="bob",zone="EU"}', values: 0x9 1x20 }
      - { series: 'consensus_height{swarm="b/r",seat="bob",state="settled"}', values: 1+1x9 10x20 }
    alert_rule_test:
      - { alertname: ResidencyZoneUnavailable, eval_time: 7m30s }
      - alertname: ResidencyZoneUnavailable
        eval_time: 8m
        exp_alerts: [{ exp_labels: { swarm: b/q, zone: EU, severity: critical }, exp_annotations: { summary: Residency zone EU of b/q cannot sign, description: Its banks cannot send payments. All other payments settle., runbook_url: "/d/swarm-runbooks?viewPanel=470170&section=residencyzoneunavailable" } }]

  - name: a rolling restart takes one seat after the other, for an hour
    interval: 30s
    input_series:
      - { series: 'operator_swarm_power{swarm="b/q",state="quorum"}', values: 33x60 }
      - { series: 'operator_swarm_power{swarm="b/q",state="available"}', values: 36x60 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="no"}', values: 12x20 stale }
      - { series: 'operator_seat_power{swarm="b/q",seat="bob",region="us",voting="no"}', values: _x21 12x20 stale }
      - { series: 'operator_seat_power{swarm="b/q",seat="cyd",region="ap",voting="no"}', values: _x42 12x18 }
    alert_rule_test:
      - { alertname: SwarmOneFailureFromStopping, eval_time: 29m }

  - name: a quorum votes, and blocks are final and not settled
    interval: 30s
    input_series:
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="final"}', values: 1+1x60 }
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1+1x9 10x50 }
    alert_rule_test:
      - { alertname: SwarmNotSettling, eval_time: 6m30s }
      - { alertname: SwarmNotSettling, eval_time: 7m, exp_alerts: [*notSettling] }

  - name: payments stall while the seats are restarted one by one
    interval: 30s
    input_series:
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 10x20 0x1 10x20 }
      - { series: 'consensus_height{swarm="b/q",seat="bob",state="settled"}', values: 10x30 0x1 10x10 }
    alert_rule_test:
      - { alertname: SwarmNotSettling, eval_time: 10m30s, exp_alerts: [*notSettling] }
      - { alertname: SwarmNotSettling, eval_time: 17m, exp_alerts: [*notSettling] }

  - name: no payments arrive on a Sunday, and another swarm waits for its genesis
    interval: 30s
    input_series:
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1 1 2 2 3 3 4 4 5 5 6 6 7 7 8 8 9 9 10 10 }
      - { series: 'consensus_height{swarm="b/r",seat="bob",state="settled"}', values: 0x20 }
    alert_rule_test:
      - { alertname: SwarmNotSettling, eval_time: 9m }

  - name: validators hold two blocks of one height
    interval: 30s
    input_series:
      - { series: 'operator_swarm_forked_height{swarm="b/q"}', values: _x9 812x50 }
      - { series: 'operator_swarm_power{swarm="b/r",state="total"}', values: 48x60 }
    alert_rule_test:
      - { alertname: SwarmForked, eval_time: 4m }
      - alertname: SwarmForked
        eval_time: 5m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: The chain of b/q has forked, description: "Two different blocks are final at height 812. Stop accepting payments; `swarm chain verify` shows both blocks.", runbook_url: "/d/swarm-runbooks?viewPanel=967840&section=swarmforked" } }]

  - name: one chain waits before a gap, and another is ahead of its clocks
    interval: 1m
    input_series:
      - { series: 'consensus_date_problem{swarm="b/q",seat="ann",problem="unconfirmed"}', values: 1x5 }
      - { series: 'consensus_date_problem{swarm="b/q",seat="ann",problem="ahead"}', values: 0x5 }
      - { series: 'consensus_date_problem{swarm="b/r",seat="bob",problem="ahead"}', values: 1x5 }
    alert_rule_test:
      - { alertname: DateUnconfirmed, eval_time: 1m }
      - alertname: DateUnconfirmed
        eval_time: 3m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: Validators of b/q wait for a confirmation of the date, description: "By their clocks the newest block is older than maxTimeGap. Check the clocks before you confirm.", runbook_url: "/d/swarm-runbooks?viewPanel=190396&section=dateunconfirmed" } }]
      - { alertname: ChainAheadOfClocks, eval_time: 1m }
      - alertname: ChainAheadOfClocks
        eval_time: 3m
        exp_alerts: [{ exp_labels: { swarm: b/r, severity: critical }, exp_annotations: { summary: Block time of b/r is ahead of validators' clocks, description: "Their clocks are slow, or the chain has taken a wrong date and payments expire early.", runbook_url: "/d/swarm-runbooks?viewPanel=326399&section=chainaheadofclocks" } }]

  - name: the fork check has nothing to compare
    interval: 30s
    input_series:
      - { series: 'operator_fork_check_compared{swarm="b/q"}', values: 1x60 }
      - { series: 'operator_fork_check_compared{swarm="b/r"}', values: 2x60 }
    alert_rule_test:
      - { alertname: ForkCheckBlind, eval_time: 14m }
      - alertname: ForkCheckBlind
        eval_time: 16m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: A fork of b/q would go unnoticed, description: The operator can compare the blocks of fewer than two sites or validators., runbook_url: "/d/swarm-runbooks?viewPanel=515913&section=forkcheckblind" } }]

  - name: one clock is slow, one is fast, and one validator is merely far away
    interval: 1m
    input_series:
      - { series: 'consensus_clock_offset_seconds{swarm="b/q",seat="ann"}', values: -0.3x15 }
      - { series: 'consensus_clock_offset_seconds{swarm="b/q",seat="bob"}', values: 0.6x15 }
      - { series: 'consensus_clock_offset_seconds{swarm="b/q",seat="cat"}', values: 0.3x15 }
    alert_rule_test:
      - { alertname: ValidatorClockSkewed, eval_time: 9m }
      - alertname: ValidatorClockSkewed
        eval_time: 11m
        exp_alerts:
          - { exp_labels: { swarm: b/q, seat: ann, severity: warning }, exp_annotations: { summary: The clock of ann of b/q disagrees with the times of blocks, description: "Its clock is wrong, or blocks reach it late. Deadlines may be off by more than a second.", runbook_url: "/d/swarm-runbooks?viewPanel=928628&section=validatorclockskewed" } }
          - { exp_labels: { swarm: b/q, seat: bob, severity: warning }, exp_annotations: { summary: The clock of bob of b/q disagrees with the times of blocks, description: "Its clock is wrong, or blocks reach it late. Deadlines may be off by more than a second.", runbook_url: "/d/swarm-runbooks?viewPanel=928628&section=validatorclockskewed" } }

  - name: a key signs two blocks in one view, and a validator has another state
    interval: 30s
    input_series:
      - { series: 'consensus_equivocations_total{swarm="b/q",seat="ann",evidence="conflicting-votes"}', values: 0x9 1x50 }
      - { series: 'consensus_quarantined{swarm="b/r",seat="bob"}', values: 0x9 1x50 }
    alert_rule_test:
      - { alertname: ValidatorMisbehaves, eval_time: 4m30s }
      - alertname: ValidatorMisbehaves
        eval_time: 5m30s
        exp_alerts:
          - { exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: "A validator of b/q signed contradictory messages, or computed a wrong state", description: &misbehaves Settled payments are safe as long as validators with at most F power do this. A key may have been stolen., runbook_url: "/d/swarm-runbooks?viewPanel=755131&section=validatormisbehaves" } }
          - { exp_labels: { swarm: b/r, severity: critical }, exp_annotations: { summary: "A validator of b/r signed contradictory messages, or computed a wrong state", description: *misbehaves, runbook_url: "/d/swarm-runbooks?viewPanel=755131&section=validatormisbehaves" } }

  - name: a release that is being proven has another state, beside the validator that votes
    interval: 30s
    input_series:
      - { series: 'consensus_quarantined{swarm="b/q",seat="ann",pod="ann-g1"}', values: 0x20 }
      - { series: 'consensus_quarantined{swarm="b/q",seat="ann",pod="ann-g2"}', values: 1x20 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="yes"}', values: 12x20 }
    alert_rule_test:
      - { alertname: ValidatorMisbehaves, eval_time: 5m }

  - name: a validator is kept from contradicting itself, and another runs on an old copy of its volume
    interval: 30s
    input_series:
      - { series: 'signing_refused_total{swarm="b/q",seat="ann"}', values: 0x9 1x50 }
      - { series: 'signing_record_outdated{swarm="b/q",seat="bob"}', values: 0x9 1x50 }
    alert_rule_test:
      - { alertname: SignatureRefused, eval_time: 4m30s }
      - alertname: SignatureRefused
        eval_time: 5m30s
        exp_alerts:
          - { exp_labels: { swarm: b/q, seat: ann, severity: critical }, exp_annotations: { summary: "ann of b/q tried to contradict its own signatures, and was stopped", description: &refused "No wrong signature left the validator. Its release has a bug, or its volume was restored from an old copy.", runbook_url: "/d/swarm-runbooks?viewPanel=464529&section=signaturerefused" } }
          - { exp_labels: { swarm: b/q, seat: bob, severity: critical }, exp_annotations: { summary: "bob of b/q tried to contradict its own signatures, and was stopped", description: *refused, runbook_url: "/d/swarm-runbooks?viewPanel=464529&section=signaturerefused" } }

  - name: two validators find damage, and one is replaced before it is scraped
    interval: 30s
    input_series:
      - { series: 'storage_corrupt{swarm="b/q",seat="ann"}', values: 0x9 1 stale }
      - { series: 'storage_corrupt{swarm="b/q",seat="bob"}', values: 0x90 }
      - { series: 'operator_seat_corrupt{swarm="b/q",seat="bob"}', values: _x10 1x9 stale }
    alert_rule_test:
      - { alertname: ValidatorStorageCorrupt, eval_time: 4m30s }
      - alertname: ValidatorStorageCorrupt
        eval_time: 20m
        exp_alerts:
          - { exp_labels: { swarm: b/q, seat: ann, severity: warning }, exp_annotations: { summary: "ann of b/q found damage on its volume", description: &damaged "It served none of the damaged bytes. The operator gives the seat a new identity and a new volume.", runbook_url: "/d/swarm-runbooks?viewPanel=556033&section=validatorstoragecorrupt" } }
          - { exp_labels: { swarm: b/q, seat: bob, severity: warning }, exp_annotations: { summary: "bob of b/q found damage on its volume", description: *damaged, runbook_url: "/d/swarm-runbooks?viewPanel=556033&section=validatorstoragecorrupt" } }
      - { alertname: ValidatorStorageCorrupt, eval_time: 45m }

  - name: the operator reaches no validator, and payments settle
    interval: 30s
    input_series:
      - { series: 'operator_swarm_power{swarm="b/q",state="quorum"}', values: 33x60 }
      - { series: 'operator_swarm_power{swarm="b/q",state="available"}', values: 0x60 }
      - { series: 'operator_seat_power{swarm="b/q",seat="ann",region="eu",voting="unknown"}', values: 12x60 }
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1+1x60 }
    alert_rule_test:
      - { alertname: SwarmNotSettling, eval_time: 29m }
      - { alertname: SwarmOneFailureFromStopping, eval_time: 29m }

  - name: gateways find every queue full
    interval: 30s
    input_series:
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1+1x60 }
      - { series: 'gateway_submissions_total{swarm="b/q",outcome="accepted"}', values: 0+30x9 270+10x50 }
      - { series: 'gateway_submissions_total{swarm="b/q",outcome="busy"}', values: 0x9 0+50x50 }
    alert_rule_test:
      - { alertname: GatewayRejectingPayments, eval_time: 10m }
      - alertname: GatewayRejectingPayments
        eval_time: 15m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: Gateways of b/q refuse most payments, description: "Clients have to retry later, because queues are full or no validator answers the gateway.", runbook_url: "/d/swarm-runbooks?viewPanel=438167&section=gatewayrejectingpayments" } }]

  - name: no gateway is ready; another swarm has no quorum, and its gateways know it
    interval: 30s
    input_series:
      - { series: 'operator_swarm_condition{swarm="b/q",condition="GatewaysAvailable",status="False"}', values: 1x20 }
      - { series: 'operator_swarm_condition{swarm="b/q",condition="QuorumAvailable",status="True"}', values: 1x20 }
      # In b/s only one bank cannot send.
      - { series: 'operator_swarm_condition{swarm="b/s",condition="GatewaysAvailable",status="False"}', values: 1x20 }
      - { series: 'operator_swarm_condition{swarm="b/s",condition="Ready",status="True"}', values: 1x20 }
      - { series: 'operator_swarm_condition{swarm="b/r",condition="GatewaysAvailable",status="False"}', values: 1x20 }
      - { series: 'operator_swarm_condition{swarm="b/r",condition="QuorumAvailable",status="Unknown"}', values: 1x20 }
    alert_rule_test:
      - { alertname: GatewaysUnavailable, eval_time: 1m30s }
      - alertname: GatewaysUnavailable
        eval_time: 2m
        exp_alerts: [&noGateway { exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: No gateway of b/q takes payments, description: "Banks can neither send payments nor learn their outcomes.", runbook_url: "/d/swarm-runbooks?viewPanel=624672&section=gatewaysunavailable" } }]

  - name: one group has no ready gateway, and another has no bank
    interval: 30s
    input_series:
      - { series: 'operator_swarm_condition{swarm="b/q",condition="Ready",status="True"}', values: 1x20 }
      - { series: 'operator_gateway_group_replicas{swarm="b/q",group="east",state="wanted"}', values: 2x20 }
      - { series: 'operator_gateway_group_replicas{swarm="b/q",group="east",state="ready"}', values: 0x20 }
      - { series: 'operator_gateway_group_replicas{swarm="b/q",group="default",state="wanted"}', values: 0x20 }
      - { series: 'operator_gateway_group_replicas{swarm="b/q",group="default",state="ready"}', values: 0x20 }
    alert_rule_test:
      - { alertname: GatewayGroupUnavailable, eval_time: 1m30s }
      - alertname: GatewayGroupUnavailable
        eval_time: 2m
        exp_alerts: [{ exp_labels: { swarm: b/q, group: east, severity: critical }, exp_annotations: { summary: No gateway of the group east of b/q takes payments, description: "Its banks can neither send payments nor learn their outcomes. Other groups' banks are served.", runbook_url: "/d/swarm-runbooks?viewPanel=824129&section=gatewaygroupunavailable" } }]

  - name: a wrong certificate keeps the gateways and the operator from the validators, and blocks settle
    interval: 30s
    input_series:
      - { series: 'operator_swarm_condition{swarm="b/q",condition="GatewaysAvailable",status="False"}', values: 1x20 }
      - { series: 'operator_swarm_condition{swarm="b/q",condition="QuorumAvailable",status="Unknown"}', values: 1x20 }
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1+1x20 }
    alert_rule_test:
      - { alertname: GatewaysUnavailable, eval_time: 1m30s }
      - { alertname: GatewaysUnavailable, eval_time: 3m, exp_alerts: [*noGateway] }

  - name: one of two gateways cannot use a bank's key, and for a minute none can use another's
    interval: 30s
    input_series:
      - { series: 'gateway_key_usable{swarm="b/q",bic="QSWADEFFXXX",pod="a"}', values: 0x20 }
      - { series: 'gateway_key_usable{swarm="b/q",bic="QSWADEFFXXX",pod="b"}', values: 1x20 }
      - { series: 'gateway_key_usable{swarm="b/q",bic="QSWBUS33XXX",pod="a"}', values: 1x3 0x1 1x15 }
    alert_rule_test:
      - { alertname: InstitutionKeyUnusable, eval_time: 1m30s }
      - alertname: InstitutionKeyUnusable
        eval_time: 2m
        exp_alerts: [&keyUnusable { exp_labels: { swarm: b/q, bic: QSWADEFFXXX, severity: critical }, exp_annotations: { summary: QSWADEFFXXX cannot send payments through b/q, description: A gateway cannot use the device with this bank's key. Other banks can still send payments., runbook_url: "/d/swarm-runbooks?viewPanel=319424&section=institutionkeyunusable" } }]
      - { alertname: InstitutionKeyUnusable, eval_time: 5m, exp_alerts: [*keyUnusable] }

  - name: a bank announces a weaker control, and another has tightened one that a gateway does not meet
    interval: 30s
    input_series:
      - { series: 'operator_control_change_due_timestamp_seconds{swarm="b/q",bic="QSWADEFFXXX",control="screening"}', values: 259200x20 }
      - { series: 'gateway_settings_not_permitted{swarm="b/q",bic="QSWBUS33XXX",control="zones",pod="a"}', values: 1x20 }
    alert_rule_test:
      - alertname: ControlChangeAnnounced
        eval_time: 1m30s
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, control: screening, severity: critical }, exp_annotations: { summary: The control screening of QSWADEFFXXX is going to be weakened in b/q, description: "Check that the change is wanted. It can be cancelled until the time that `swarm status` shows.", runbook_url: "/d/swarm-runbooks?viewPanel=442344&section=controlchangeannounced" } }]
      - { alertname: BankSettingsNotPermitted, eval_time: 1m30s }
      - alertname: BankSettingsNotPermitted
        eval_time: 3m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWBUS33XXX, control: zones, severity: critical }, exp_annotations: { summary: "The control zones of QSWBUS33XXX does not permit a gateway's settings in b/q", description: "That gateway signs nothing for the bank, or does not call its webhook. Other banks are served.", runbook_url: "/d/swarm-runbooks?viewPanel=370619&section=banksettingsnotpermitted" } }]

  - name: one of two gateways sees a bank's old certificate
    interval: 30s
    input_series:
      - { series: 'deadline_timestamp_seconds{swarm="b/q",pod="a",kind="bank-system",party="B",name="payments",stage="due"}', values: 600x120 }
      - { series: 'deadline_timestamp_seconds{swarm="b/q",pod="a",kind="bank-system",party="B",name="payments",stage="urgent"}', values: 1800x120 }
      - { series: 'deadline_timestamp_seconds{swarm="b/q",pod="a",kind="bank-system",party="B",name="payments",stage="expiry"}', values: 7200x120 }
      - { series: 'deadline_timestamp_seconds{swarm="b/q",pod="b",kind="bank-system",party="B",name="payments",stage="due"}', values: 86400x120 }
      - { series: 'deadline_timestamp_seconds{swarm="b/q",pod="b",kind="bank-system",party="B",name="payments",stage="urgent"}', values: 90000x120 }
      - { series: 'deadline_timestamp_seconds{swarm="b/q",pod="b",kind="bank-system",party="B",name="payments",stage="expiry"}', values: 93600x120 }
    alert_rule_test:
      - { alertname: RenewalDue, eval_time: 25m }
      - alertname: RenewalDue
        eval_time: 26m
        exp_alerts: [{ exp_labels: { swarm: b/q, kind: bank-system, party: B, name: payments, severity: warning }, exp_annotations: { summary: Renew the bank-system payments of B at b/q, description: "It lasts until 1970-01-01 02:00:00 +0000 UTC. The page on upkeep says who renews each kind, and how.", runbook_url: "/d/swarm-runbooks?viewPanel=279461&section=renewaldue" } }]
      - { alertname: ExpiryImminent, eval_time: 45m }
      - alertname: ExpiryImminent
        eval_time: 46m
        exp_alerts: [{ exp_labels: { swarm: b/q, kind: bank-system, party: B, name: payments, severity: critical }, exp_annotations: { summary: Renew the bank-system payments of B at b/q, description: "It lasts until 1970-01-01 02:00:00 +0000 UTC. The page on upkeep says who renews each kind, and how.", runbook_url: "/d/swarm-runbooks?viewPanel=179901&section=expiryimminent" } }]

  - name: one gateway gets no new revocation list of one bank, whose last one ends in two days and 70 minutes
    interval: 1m
    input_series:
      - { series: 'gateway_revocation_list_current{swarm="b/q",bic="QSWADEFFXXX",authority="ca",pod="a"}', values: 0+0x80 }
      - { series: 'gateway_revocation_list_current{swarm="b/q",bic="QSWADEFFXXX",authority="ca",pod="b"}', values: 1x80 }
      - { series: 'gateway_revocation_list_current{swarm="b/q",bic="QSWBUS33XXX",authority="ca",pod="a"}', values: 1x80 }
      - { series: 'gateway_revocation_list_end_timestamp_seconds{swarm="b/q",bic="QSWADEFFXXX",authority="ca",pod="a"}', values: 177000x80 }
      - { series: 'gateway_revocation_list_end_timestamp_seconds{swarm="b/q",bic="QSWADEFFXXX",authority="ca",pod="b"}', values: 691200x80 }
      - { series: 'gateway_revocation_list_end_timestamp_seconds{swarm="b/q",bic="QSWBUS33XXX",authority="ca",pod="a"}', values: 691200x80 }
    alert_rule_test:
      - { alertname: RevocationListStale, eval_time: 59m }
      - alertname: RevocationListStale
        eval_time: 61m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, authority: ca, severity: warning }, exp_annotations: { summary: "Gateways of b/q get no current revocation list of ca at QSWADEFFXXX", description: "They miss new revocations, and one that starts now may refuse that authority's certificates.", runbook_url: "/d/swarm-runbooks?viewPanel=335784&section=revocationliststale" } }]
      - { alertname: RevocationListMissing, eval_time: 71m }
      - alertname: RevocationListMissing
        eval_time: 74m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, authority: ca, severity: critical }, exp_annotations: { summary: "Certificates of ca at QSWADEFFXXX get 503 in b/q, now or within two days", description: "A gateway has no revocation list of that authority, or its last one is about to end. Other banks are served.", runbook_url: "/d/swarm-runbooks?viewPanel=745057&section=revocationlistmissing" } }]

  - name: a list does not cover one request of one bank, and another bank's list is missing, which has its own alert
    interval: 1m
    input_series:
      - { series: 'gateway_revocation_list_refusals_total{swarm="b/q",bic="QSWADEFFXXX",authority="ca",cause="distribution-point",pod="a"}', values: 0x10 1x30 }
      - { series: 'gateway_revocation_list_refusals_total{swarm="b/q",bic="QSWBUS33XXX",authority="ca",cause="missing",pod="a"}', values: 0+5x40 }
    alert_rule_test:
      - { alertname: RevocationListMismatch, eval_time: 10m }
      - alertname: RevocationListMismatch
        eval_time: 13m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, authority: ca, severity: critical }, exp_annotations: { summary: "Certificates of ca at QSWADEFFXXX get 503 in b/q: its list does not cover them", description: "The revocation list names a distribution point that they do not. Other banks are served.", runbook_url: "/d/swarm-runbooks?viewPanel=331355&section=revocationlistmismatch" } }]
      - { alertname: RevocationListMismatch, eval_time: 30m }

  - name: one swarm's gateways refuse a certificate and cannot file their log, and another's are only scanned
    interval: 30s
    input_series:
      - { series: 'gateway_access_refusals_total{swarm="b/q",pod="a",kind="permission"}', values: 0+5x40 }
      - { series: 'gateway_access_refusals_total{swarm="b/r",pod="b",kind="connection"}', values: 0+500x40 }
      - { series: 'gateway_security_log_failing_seconds{swarm="b/q",pod="a"}', values: 30+30x40 }
      - { series: 'gateway_security_log_failing_seconds{swarm="b/r",pod="b"}', values: 0x40 }
    alert_rule_test:
      - { alertname: CallersRefused, eval_time: 5m }
      - alertname: CallersRefused
        eval_time: 9m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: Gateways of b/q keep refusing a certificate or a permission, description: "A bank is locked out, or someone tries what they may not. The security log names the callers.", runbook_url: "/d/swarm-runbooks?viewPanel=699403&section=callersrefused" } }]
      - { alertname: SecurityLogNotFiled, eval_time: 9m }
      - alertname: SecurityLogNotFiled
        eval_time: 10m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: The security log of b/q does not reach its store, description: "Gateways keep it in memory for a while, and still write it to their standard output.", runbook_url: "/d/swarm-runbooks?viewPanel=998543&section=securitylognotfiled" } }]

  - name: a volume fills up, because its log cannot drop blocks that do not settle
    interval: 30s
    input_series:
      - { series: 'storage_log_bytes{swarm="b/q",seat="ann"}', values: 0+100x29 }
      - { series: 'storage_available_bytes{swarm="b/q",seat="ann"}', values: 3000-100x29 }
      - { series: 'storage_log_bytes{swarm="b/q",seat="bob"}', values: 1000x29 }
      - { series: 'storage_available_bytes{swarm="b/q",seat="bob"}', values: 2000x29 }
    alert_rule_test:
      - { alertname: VolumeFillingUp, eval_time: 12m30s }
      - alertname: VolumeFillingUp
        eval_time: 13m
        exp_alerts: [{ exp_labels: { swarm: b/q, seat: ann, severity: critical }, exp_annotations: { summary: The volume of ann of b/q fills up, description: "It has room for 400B more, and then stops voting. The other volumes hold the same blocks.", runbook_url: "/d/swarm-runbooks?viewPanel=194716&section=volumefillingup" } }]

  - name: the netting writer's volume fills up
    interval: 30s
    input_series:
      - { series: 'gateway_volume_free_ratio{swarm="b/q",pod="q-writer-0"}', values: 0.17x9 0.05x20 }
      - { series: 'gateway_volume_free_ratio{swarm="b/r",pod="r-writer-0"}', values: 0.17x29 }
    alert_rule_test:
      - { alertname: NettingVolumeFillingUp, eval_time: 9m30s }
      - alertname: NettingVolumeFillingUp
        eval_time: 10m
        exp_alerts: [{ exp_labels: { swarm: b/q, pod: q-writer-0, severity: critical }, exp_annotations: { summary: The volume of q-writer-0 of b/q fills up, description: "5% of its capacity is free. With a full volume, the netting writer takes no payments.", runbook_url: "/d/swarm-runbooks?viewPanel=330166&section=nettingvolumefillingup" } }]

  - name: screening fails, finds a participant, and a hold grows old
    interval: 30s
    input_series:
      - { series: 'gateway_screened_payments_total{swarm="b/q",bic="B",result="outage"}', values: 0x9 1+1x100 }
      - { series: 'gateway_review_deadline_timestamp_seconds{swarm="b/q",bic="B"}', values: 600000x49 200000x60 }
      - { series: 'gateway_screening_directory_hits{swarm="b/q",bic="B"}', values: 0x49 1x60 }
      - { series: 'gateway_screening_directory_timestamp_seconds{swarm="b/q",bic="B"}', values: 1x49 0x60 }
    alert_rule_test:
      - { alertname: ScreeningUnavailable, eval_time: 9m }
      - alertname: ScreeningUnavailable
        eval_time: 45m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, severity: critical }, exp_annotations: { summary: The screening service of B at b/q gives no verdicts, description: "Its payments are refused or held.", runbook_url: "/d/swarm-runbooks?viewPanel=425826&section=screeningunavailable" } }]
      - { alertname: HeldPaymentExpiring, eval_time: 20m }
      - alertname: HeldPaymentExpiring
        eval_time: 45m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, severity: warning }, exp_annotations: { summary: A payment that waits for the desk of B at b/q expires within three days, description: "Without a decision it is rejected.", runbook_url: "/d/swarm-runbooks?viewPanel=473280&section=heldpaymentexpiring" } }]
      - { alertname: ParticipantScreeningHit, eval_time: 20m }
      - alertname: ParticipantScreeningHit
        eval_time: 45m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, severity: critical }, exp_annotations: { summary: The screening service of B at b/q does not clear a participant, description: "Nothing is suspended automatically.", runbook_url: "/d/swarm-runbooks?viewPanel=408536&section=participantscreeninghit" } }]
      - { alertname: ParticipantScreeningOverdue, eval_time: 20m }
      - alertname: ParticipantScreeningOverdue
        eval_time: 45m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, severity: warning }, exp_annotations: { summary: The service of B at b/q has not screened the participants, description: "No run has succeeded for six hours, or since the gateways started.", runbook_url: "/d/swarm-runbooks?viewPanel=804789&section=participantscreeningoverdue" } }]

  - name: a netting writer is not ready, waits, and fills its store
    interval: 30s
    input_series:
      - { series: 'gateway_netting_writer_ready{swarm="b/q",bic="B"}', values: 1x9 0x30 }
      - { series: 'gateway_netting_wait_seconds{swarm="b/q",bic="B",group="g",awaited="cycle"}', values: 0x9 700x30 }
      - { series: 'gateway_netting_store_used_ratio{swarm="b/q",bic="B"}', values: 0.1x9 0.5x30 }
    alert_rule_test:
      - { alertname: NettingWriterNotReady, eval_time: 6m }
      - alertname: NettingWriterNotReady
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, severity: critical }, exp_annotations: { summary: The netting writer of B at b/q is not ready, description: "The bank's netted and ordinary pacs.008 get 503.", runbook_url: "/d/swarm-runbooks?viewPanel=200380&section=nettingwriternotready" } }]
      - { alertname: NettedPaymentsWaiting, eval_time: 6m }
      - alertname: NettedPaymentsWaiting
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, group: g, awaited: cycle, severity: warning }, exp_annotations: { summary: Netted payments of B at b/q wait for a cycle, description: "The agent of g does not settle or serve them.", runbook_url: "/d/swarm-runbooks?viewPanel=166697&section=nettedpaymentswaiting" } }]
      - { alertname: NettingStoreFillingUp, eval_time: 6m }
      - alertname: NettingStoreFillingUp
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: B, severity: warning }, exp_annotations: { summary: The netting store of B at b/q fills up, description: "Above 60 %, the writer takes no netted payments.", runbook_url: "/d/swarm-runbooks?viewPanel=389207&section=nettingstorefillingup" } }]

  - name: webhooks stop, stall and lose their sender
    interval: 30s
    input_series:
      - { series: 'gateway_webhook_stopped{swarm="b/q",bic="QSWADEFFXXX",feed="reports"}', values: 0x9 1x30 }
      - { series: 'gateway_webhook_stopped{swarm="b/q",bic="QSWADEFFXXX",feed="feed"}', values: 0x40 }
      - { series: 'gateway_webhook_lag_blocks{swarm="b/q",bic="QSWADEFFXXX"}', values: 0x9 900x30 }
      - { series: 'gateway_webhook_sender{swarm="b/q",pod="q-gateway-0",lease="q-webhooks"}', values: 1x9 0x30 }
      - { series: 'gateway_webhook_sender{swarm="b/q",pod="q-gateway-1",lease="q-webhooks"}', values: 0x40 }
      - { series: 'gateway_webhook_sender{swarm="b/q",pod="q-gateway-east-0",lease="q-webhooks-east"}', values: 1x40 }
    alert_rule_test:
      - { alertname: WebhookStopped, eval_time: 9m }
      - alertname: WebhookStopped
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, feed: reports, severity: warning }, exp_annotations: { summary: 'The webhook of QSWADEFFXXX at b/q needs a cursor for "reports"', description: "Nothing of that feed is pushed until the bank says where to continue.", runbook_url: "/d/swarm-runbooks?viewPanel=251991&section=webhookstopped" } }]
      - { alertname: WebhookStalled, eval_time: 14m }
      - alertname: WebhookStalled
        eval_time: 16m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, severity: warning }, exp_annotations: { summary: The webhook of QSWADEFFXXX at b/q is behind, description: "The bank learns of settled payments late, unless it reads its feeds.", runbook_url: "/d/swarm-runbooks?viewPanel=816517&section=webhookstalled" } }]
      - { alertname: WebhookSenderMissing, eval_time: 9m }
      - alertname: WebhookSenderMissing
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, lease: q-webhooks, severity: warning }, exp_annotations: { summary: No gateway of b/q sends webhooks, description: "The gateways cannot use their Lease q-webhooks.", runbook_url: "/d/swarm-runbooks?viewPanel=749442&section=webhooksendermissing" } }]

  - name: payloads that stay missing
    interval: 1m
    input_series:
      - { series: 'storage_missing_payloads{swarm="b/q",seat="ann"}', values: 2x70 }
    alert_rule_test:
      - { alertname: PendingPayloadsMissing, eval_time: 29m }
      - alertname: PendingPayloadsMissing
        eval_time: 31m
        exp_alerts: [{ exp_labels: { swarm: b/q, seat: ann, severity: warning }, exp_annotations: { summary: ann of b/q lacks payloads of pending payments, description: "It may be unable to deliver these payments when they settle.", runbook_url: "/d/swarm-runbooks?viewPanel=921154&section=pendingpayloadsmissing" } }]

  - name: one bank stops deciding instant payments, and another misses a few
    interval: 30s
    input_series:
      - { series: 'gateway_holds_total{swarm="b/q",bic="QSWADEFFXXX",result="timed-out"}', values: 0x9 0+30x30 }
      - { series: 'gateway_holds_total{swarm="b/q",bic="QSWDSESSXXX",result="timed-out"}', values: 0+1x40 }
      - { series: 'gateway_holds_total{swarm="b/q",bic="QSWDSESSXXX",result="settled"}', values: 0+100x40 }
    alert_rule_test:
      - { alertname: InstantPaymentsTimingOut, eval_time: 9m }
      - alertname: InstantPaymentsTimingOut
        eval_time: 12m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, severity: critical }, exp_annotations: { summary: Instant payments to QSWADEFFXXX at b/q time out, description: "More than 5 % get no decision by their deadline, and are rejected with AB05.", runbook_url: "/d/swarm-runbooks?viewPanel=465732&section=instantpaymentstimingout" } }]

  - name: a bank nears its share, and a volume its reserve
    interval: 1m
    input_series:
      - { series: 'ledger_share_used_ratio{swarm="b/q",seat="ann",bic="QSWADEFFXXX",resource="ids"}', values: 0.8x4 0.85x9 }
      - { series: 'storage_available_bytes{swarm="b/q",seat="ann"}', values: 2048x4 1024x9 }
      - { series: 'storage_reserve_bytes{swarm="b/q",seat="ann"}', values: 1000x14 }
    alert_rule_test:
      - { alertname: BankNearShare, eval_time: 4m }
      - alertname: BankNearShare
        eval_time: 7m
        exp_alerts: [{ exp_labels: { swarm: b/q, bic: QSWADEFFXXX, resource: ids, severity: warning }, exp_annotations: { summary: QSWADEFFXXX nears its share of ids at b/q, description: "It uses 85%. At its share, it is told to send its messages again later.", runbook_url: "/d/swarm-runbooks?viewPanel=660207&section=banknearshare" } }]
      - { alertname: VolumeFillingUp, eval_time: 9m }
      - alertname: VolumeFillingUp
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, seat: ann, severity: critical }, exp_annotations: { summary: The volume of ann of b/q fills up, description: "It has room for 1kiB more, and then stops voting. The other volumes hold the same blocks.", runbook_url: "/d/swarm-runbooks?viewPanel=194716&section=volumefillingup" } }]

  - name: payments or ids near the declared capacity, and a spec that is too small for it
    interval: 1m
    input_series:
      - { series: 'ledger_payments_total{swarm="b/q",seat="ann",result="settled"}', values: 0 900x60 }
      - { series: 'capacity_daily_payments{swarm="b/q",seat="ann"}', values: 1000x60 }
      - { series: 'storage_remembered_ids{swarm="b/r",seat="ann"}', values: 80x19 85x40 }
      - { series: 'capacity_remembered_ids{swarm="b/r",seat="ann"}', values: 100x60 }
      - { series: 'operator_swarm_condition{swarm="b/q",condition="CapacitySufficient",status="False"}', values: 1x60 }
    alert_rule_test:
      - { alertname: SwarmNearCapacity, eval_time: 29m }
      - alertname: SwarmNearCapacity
        eval_time: 55m
        exp_alerts:
          - { exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: The load of b/q nears its declared capacity, description: "It uses 90%. Beyond it, all validators need more memory and space.", runbook_url: "/d/swarm-runbooks?viewPanel=309022&section=swarmnearcapacity" } }
          - { exp_labels: { swarm: b/r, severity: warning }, exp_annotations: { summary: The load of b/r nears its declared capacity, description: "It uses 85%. Beyond it, all validators need more memory and space.", runbook_url: "/d/swarm-runbooks?viewPanel=309022&section=swarmnearcapacity" } }
      - { alertname: SwarmUndersized, eval_time: 29m }
      - alertname: SwarmUndersized
        eval_time: 30m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: The spec of b/q cannot carry its declared capacity, description: The condition CapacitySufficient names the fields that are too small., runbook_url: "/d/swarm-runbooks?viewPanel=139751&section=swarmundersized" } }]

  - name: one payment in fifty takes ten seconds
    interval: 30s
    input_series:
      - { series: 'settlement_latency_seconds_bucket{swarm="b/q",le="5"}', values: 0+98x60 }
      - { series: 'settlement_latency_seconds_bucket{swarm="b/q",le="10"}', values: 0+100x60 }
      - { series: 'settlement_latency_seconds_bucket{swarm="b/q",le="+Inf"}', values: 0+100x60 }
    alert_rule_test:
      - { alertname: SettlementSlow, eval_time: 10m }
      - alertname: SettlementSlow
        eval_time: 12m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: Payments of b/q settle slowly, description: One payment in a hundred takes 7.5s or longer from acceptance to settlement., runbook_url: "/d/swarm-runbooks?viewPanel=861714&section=settlementslow" } }]

  - name: a wrapping key is lost and then wrong, one cannot be read, one is away for a moment, and one is rotated
    interval: 1m
    input_series:
      - { series: 'operator_swarm_condition{swarm="b/q",condition="WrappingKeyAvailable",status="False",reason="WrappingKeyMissing"}', values: 1x2 stale }
      - { series: 'operator_swarm_condition{swarm="b/q",condition="WrappingKeyAvailable",status="False",reason="WrappingKeyWrong"}', values: _x3 1x6 stale }
      - { series: 'operator_swarm_condition{swarm="b/r",condition="WrappingKeyAvailable",status="Unknown",reason="SecretNotRead"}', values: 1x9 stale }
      - { series: 'operator_swarm_condition{swarm="b/s",condition="WrappingKeyAvailable",status="False",reason="VolumeLocked"}', values: 1x3 stale }
      - { series: 'operator_swarm_condition{swarm="b/t",condition="WrappingKeyAvailable",status="True",reason="Rotating"}', values: 1x15 }
    alert_rule_test:
      - { alertname: WrappingKeyUnavailable, eval_time: 4m30s }
      - alertname: WrappingKeyUnavailable
        eval_time: 5m
        exp_alerts:
          - { exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: "Validators of b/q may not start again: their wrapping key is missing, wrong or unreachable", description: Drains and restarts wait. The condition WrappingKeyAvailable says what to restore., runbook_url: "/d/swarm-runbooks?viewPanel=371208&section=wrappingkeyunavailable" } }
          - { exp_labels: { swarm: b/r, severity: critical }, exp_annotations: { summary: "Validators of b/r may not start again: their wrapping key is missing, wrong or unreachable", description: Drains and restarts wait. The condition WrappingKeyAvailable says what to restore., runbook_url: "/d/swarm-runbooks?viewPanel=371208&section=wrappingkeyunavailable" } }
      - { alertname: WrappingKeyUnavailable, eval_time: 11m }

  - name: a canary was aborted, and there is no checkpoint
    interval: 1m
    input_series:
      - { series: 'operator_swarm_condition{swarm="b/q",condition="RolloutHealthy",status="False"}', values: 1x90 }
      - { series: 'operator_swarm_condition{swarm="b/q",condition="CheckpointFresh",status="False"}', values: 1x90 }
      - { series: 'operator_swarm_condition{swarm="b/r",condition="CheckpointFresh",status="Unknown"}', values: 1x90 }
    alert_rule_test:
      - { alertname: SwarmRolloutHalted, eval_time: 14m }
      - alertname: SwarmRolloutHalted
        eval_time: 15m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: The rollout of b/q has stopped or was rolled back, description: "All seats still vote. `swarm explain` says why the rollout does not continue.", runbook_url: "/d/swarm-runbooks?viewPanel=582502&section=swarmrollouthalted" } }]
      - { alertname: SwarmCheckpointStale, eval_time: 59m }
      - alertname: SwarmCheckpointStale
        eval_time: 60m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: "b/q has no recent verified checkpoint, or its newest run left work undone", description: "The condition CheckpointFresh says why. What the store lacks would be lost with all volumes.", runbook_url: "/d/swarm-runbooks?viewPanel=810794&section=swarmcheckpointstale" } }]

  - name: a restore would lose too much, or nobody knows
    interval: 1m
    input_series:
      - { series: 'operator_recovery_point_seconds{swarm="b/late",basis="Archive"}', values: 301x20 }
      - { series: 'operator_recovery_point_seconds{swarm="b/dark",basis="Unknown"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf }
      - { series: 'operator_recovery_point_seconds{swarm="b/down",basis="Unknown"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf }
      - { series: 'operator_swarm_condition{swarm="b/down",condition="QuorumAvailable",status="False"}', values: 1x20 }
      - { series: 'operator_recovery_point_seconds{swarm="b/well",basis="Archive"}', values: 70x20 }
      - { series: 'operator_recovery_point_seconds{swarm="b/pilot",basis="Checkpoint"}', values: 7200x20 }
    alert_rule_test:
      - { alertname: RecoveryPointTooOld, eval_time: 9m }
      - alertname: RecoveryPointTooOld
        eval_time: 10m
        exp_alerts:
          - { exp_labels: { swarm: b/late, severity: warning }, exp_annotations: { summary: A restore of b/late would lose more than five minutes, description: "It would lose the last 301 seconds. +Inf: there is nothing to restore, or that is unknown. See status.recoveryPoint.", runbook_url: "/d/swarm-runbooks?viewPanel=750629&section=recoverypointtooold" } }
          - { exp_labels: { swarm: b/dark, severity: warning }, exp_annotations: { summary: A restore of b/dark would lose more than five minutes, description: "It would lose the last +Inf seconds. +Inf: there is nothing to restore, or that is unknown. See status.recoveryPoint.", runbook_url: "/d/swarm-runbooks?viewPanel=750629&section=recoverypointtooold" } }

  - name: the archive is away, and takes half of the trail's room
    interval: 30s
    input_series:
      - { series: 'audit_trail_limit_bytes{swarm="b/q",seat="ann"}', values: 1000x60 }
      - { series: 'audit_trail_unarchived_bytes{swarm="b/q",seat="ann"}', values: 600x60 }
      - { series: 'audit_trail_written_bytes_total{swarm="b/q",seat="ann"}', values: 0+60x60 }
      # This seat's trail was archived an hour ago.
      - { series: 'audit_trail_limit_bytes{swarm="b/q",seat="bob"}', values: 1000x60 }
      - { series: 'audit_trail_unarchived_bytes{swarm="b/q",seat="bob"}', values: 100x60 }
      - { series: 'audit_trail_written_bytes_total{swarm="b/q",seat="bob"}', values: 0+60x60 }
    alert_rule_test:
      - { alertname: AuditTrailNotArchived, eval_time: 14m }
      - alertname: AuditTrailNotArchived
        eval_time: 20m
        exp_alerts: [{ exp_labels: { swarm: b/q, seat: ann, severity: warning }, exp_annotations: { summary: The audit trail of ann of b/q is not archived, description: "In 3m 20s its oldest records will be deleted, although no other copy of them exists.", runbook_url: "/d/swarm-runbooks?viewPanel=909103&section=audittrailnotarchived" } }]

  - name: days are no longer signed
    interval: 4m
    input_series:
      - { series: 'audit_signed_until_timestamp_seconds{swarm="b/q",seat="ann"}', values: 60x730 }
      # This process has restarted since, and knows of no signed day.
      - { series: 'audit_signed_until_timestamp_seconds{swarm="b/q",seat="bob"}', values: 0x730 }
      # This swarm's auditor has never signed.
      - { series: 'audit_trail_archive_seen{swarm="b/s",seat="ann"}', values: 1x730 }
      # This swarm has no auditor.
      - { series: 'audit_trail_archive_seen{swarm="b/r",seat="ann"}', values: 1x730 }
      - { series: 'operator_swarm_condition{swarm="b/r",condition="AuditSealed",status="False"}', values: 1x730 }
      - { series: 'audit_signed_until_timestamp_seconds{swarm="b/r",seat="ann"}', values: 0x730 }
    alert_rule_test:
      - { alertname: AuditDayUnsigned, eval_time: 48h10m }
      - alertname: AuditDayUnsigned
        eval_time: 48h20m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: "No auditor has signed a day's totals of b/q", description: "The oldest unsigned day began 2d 0h 19m 0s ago.", runbook_url: "/d/swarm-runbooks?viewPanel=184834&section=auditdayunsigned" } }, { exp_labels: { swarm: b/s, severity: warning }, exp_annotations: { summary: "No auditor has signed a day's totals of b/s", description: "The oldest unsigned day began 2d 0h 0m 0s ago.", runbook_url: "/d/swarm-runbooks?viewPanel=184834&section=auditdayunsigned" } }]

  - name: the operator leads, ends, and another takes over after a while
    interval: 30s
    input_series:
      - { series: 'operator_leader{pod="a",lease="s/one"}', values: 1x9 stale }
      - { series: 'operator_leader{pod="b",lease="s/one"}', values: 0x30 1x40 }
      # Another release of the operator leads all the time.
      - { series: 'operator_leader{pod="c",lease="s/two"}', values: 1x70 }
    alert_rule_test:
      - { alertname: OperatorNotReconciling, eval_time: 4m }
      - { alertname: OperatorNotReconciling, eval_time: 9m30s }
      - alertname: OperatorNotReconciling
        eval_time: 10m
        exp_alerts: [{ exp_labels: { lease: s/one, severity: warning }, exp_annotations: { summary: "No operator repairs, scales or updates swarms", description: "Payments still settle. Until an operator runs again, failed seats are not replaced, and alerts about missing seats do not work.", runbook_url: "/d/swarm-runbooks?viewPanel=739435&section=operatornotreconciling" } }]
      - { alertname: OperatorNotReconciling, eval_time: 17m }

  - name: no operator is there at all
    interval: 30s
    input_series:
      - { series: 'consensus_height{swarm="b/q",seat="ann",state="settled"}', values: 1+1x60 }
    alert_rule_test:
      - { alertname: OperatorNotReconciling, eval_time: 4m }
      - alertname: OperatorNotReconciling
        eval_time: 5m
        exp_alerts: [{ exp_labels: { severity: warning }, exp_annotations: { summary: "No operator repairs, scales or updates swarms", description: "Payments still settle. Until an operator runs again, failed seats are not replaced, and alerts about missing seats do not work.", runbook_url: "/d/swarm-runbooks?viewPanel=739435&section=operatornotreconciling" } }]

  - name: the operator of one namespace is gone, and that of another leads
    interval: 30s
    input_series:
      - { series: 'operator_leader{lease="s/two"}', values: 1x20 }
      - { series: 'operator_swarm_condition{swarm="b/r",condition="Ready",status="True"}', values: 1x20 }
      - { series: 'validator_info{swarm="b/r",seat="bob"}', values: 1x20 }
      - { series: 'validator_info{swarm="b/q",seat="ann"}', values: 1x20 }
    alert_rule_test:
      - { alertname: OperatorNotReconciling, eval_time: 4m30s }
      - alertname: OperatorNotReconciling
        eval_time: 5m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: "No operator repairs, scales or updates swarms", description: "Payments still settle. Until an operator runs again, failed seats are not replaced, and alerts about missing seats do not work.", runbook_url: "/d/swarm-runbooks?viewPanel=739435&section=operatornotreconciling" } }]

  - name: a site is absent, another is joining, and a proposal is left open
    interval: 1m
    input_series:
      - { series: 'operator_site_power{swarm="b/q",site="q",voting="yes"}', values: 12x60 }
      - { series: 'operator_site_power{swarm="b/q",site="oslo",voting="no"}', values: 12x60 }
      - { series: 'operator_site_power{swarm="b/q",site="new",voting="no"}', values: 0x60 }
      - { series: 'operator_proposal_expiry_timestamp_seconds{swarm="b/q"}', values: 87000x60 }
    alert_rule_test:
      - { alertname: SiteAbsent, eval_time: 29m }
      - alertname: SiteAbsent
        eval_time: 31m
        exp_alerts: [{ exp_labels: { swarm: b/q, site: oslo, severity: warning }, exp_annotations: { summary: "Site oslo is absent, as seen from b/q", description: "Maintenance at other sites may wait until it votes again, or is expelled.", runbook_url: "/d/swarm-runbooks?viewPanel=474684&section=siteabsent" } }]
      - { alertname: ProposalExpiring, eval_time: 24m }
      - alertname: ProposalExpiring
        eval_time: 27m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: A proposal on the chain of b/q expires within a day, description: "It lacks approvals. `swarm governance proposals` shows it.", runbook_url: "/d/swarm-runbooks?viewPanel=626801&section=proposalexpiring" } }]

  - name: an export stops and then loses its pod, beside one that is current
    interval: 1m
    input_series:
      - { series: 'operator_export_state{swarm="b/q",export="books",state="Stopped"}', values: 1x5 stale }
      - { series: 'operator_export_state{swarm="b/q",export="books",state="Unknown"}', values: _x6 1x10 }
      - { series: 'operator_export_state{swarm="b/q",export="events",state="Current"}', values: 1x20 }
    alert_rule_test:
      - { alertname: ExportNotCurrent, eval_time: 9m }
      - alertname: ExportNotCurrent
        eval_time: 11m
        exp_alerts: [{ exp_labels: { swarm: b/q, export: books, severity: warning }, exp_annotations: { summary: "Export books of b/q is stopped, behind or does not answer", description: "Its sink may lack recent bookings. kubectl get swarmexports -o wide says why.", runbook_url: "/d/swarm-runbooks?viewPanel=197380&section=exportnotcurrent" } }]

  - name: a link goes stale and then loses its relayer, another withholds money, and a third is current
    interval: 1m
    input_series:
      - { series: 'operator_link_state{swarm="b/q",direction="toHub",state="Stale"}', values: 1x1 stale }
      - { series: 'operator_link_state{swarm="b/q",direction="toHub",state="Unknown"}', values: _x2 1x10 }
      - { series: 'operator_link_state{swarm="b/r",direction="toHub",state="Withheld"}', values: 1x10 }
      - { series: 'operator_link_state{swarm="b/s",direction="toHub",state="Current"}', values: 1x10 }
    alert_rule_test:
      - { alertname: LinkStale, eval_time: 2m }
      - alertname: LinkStale
        eval_time: 4m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: The link of shard b/q carries no packets, description: "Money between shards waits, and suspensions may not arrive. The condition Linked says why.", runbook_url: "/d/swarm-runbooks?viewPanel=652984&section=linkstale" } }]
      - { alertname: LinkWithholdsMoney, eval_time: 2m }
      - alertname: LinkWithholdsMoney
        eval_time: 4m
        exp_alerts: [{ exp_labels: { swarm: b/r, severity: critical }, exp_annotations: { summary: The link of shard b/r withholds money, description: "One chain has sent more than the other may credit. Banks cannot spend that part.", runbook_url: "/d/swarm-runbooks?viewPanel=52538&section=linkwithholdsmoney" } }]

  - name: one shard waits for its hub, and of another only one validator that lags
    interval: 1m
    input_series:
      - { series: 'ledger_awaits_hub{swarm="b/q",seat="ann"}', values: 1x10 }
      - { series: 'ledger_awaits_hub{swarm="b/r",seat="ann"}', values: 1x10 }
      - { series: 'ledger_awaits_hub{swarm="b/r",seat="bob"}', values: 0x10 }
      - { series: 'ledger_awaits_hub{swarm="b/r",seat="cyd"}', values: 0x10 }
    alert_rule_test:
      - { alertname: ShardTakesNoPayments, eval_time: 2m }
      - alertname: ShardTakesNoPayments
        eval_time: 4m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: critical }, exp_annotations: { summary: Swarm b/q takes no payments until it hears from its hub or its shards, description: "Its banks are told to retry. The condition Linked says what it waits for.", runbook_url: "/d/swarm-runbooks?viewPanel=168123&section=shardtakesnopayments" } }]

  - name: one of two gateways cannot read one of two shards
    interval: 1m
    input_series:
      - { series: 'gateway_shard_usable{swarm="b/q",pod="a",shard="p1"}', values: 0x10 }
      - { series: 'gateway_shard_usable{swarm="b/q",pod="b",shard="p1"}', values: 1x10 }
      - { series: 'gateway_shard_usable{swarm="b/q",pod="a",shard="p2"}', values: 1x10 }
    alert_rule_test:
      - { alertname: ShardUnreachable, eval_time: 2m }
      - alertname: ShardUnreachable
        eval_time: 4m
        exp_alerts: [{ exp_labels: { swarm: b/q, shard: p1, severity: critical }, exp_annotations: { summary: A gateway of b/q cannot read shard p1, description: "There its banks cannot pay, and no bank gets a statement or its total balance.", runbook_url: "/d/swarm-runbooks?viewPanel=791637&section=shardunreachable" } }]

  - name: one archive keeps lacking details, and another gets them late
    interval: 1m
    input_series:
      - { series: 'archive_missing_payloads{swarm="b/q"}', values: 3x20 }
      - { series: 'archive_missing_payloads{swarm="b/r"}', values: 3x10 0x10 }
    alert_rule_test:
      - { alertname: ArchivePayloadsMissing, eval_time: 14m }
      - alertname: ArchivePayloadsMissing
        eval_time: 16m
        exp_alerts: [{ exp_labels: { swarm: b/q, severity: warning }, exp_annotations: { summary: The archive of b/q lacks the details of 3 payments, description: "No validator has supplied them. The archiver keeps asking, but their holders will prune them.", runbook_url: "/d/swarm-runbooks?viewPanel=134079&section=archivepayloadsmissing" } }]

  - name: one netting member is left out again and again, and another once
    interval: 1m
    input_series:
      - { series: 'swarm_netting_member_left_out{swarm="b/q",group="cards",bic="A"}', values: 1x4 0 1x4 0 1x8 }
      - { series: 'swarm_netting_member_left_out{swarm="b/q",group="cards",bic="B"}', values: 1x4 0x15 }
    alert_rule_test:
      - { alertname: NettingMemberLeftOut, eval_time: 14m }
      - alertname: NettingMemberLeftOut
        eval_time: 16m
        exp_alerts: [{ exp_labels: { swarm: b/q, group: cards, bic: A, severity: warning }, exp_annotations: { summary: Netting group cards of b/q settles without A, description: "The bank does not sign cycles, or makes them fail. Its netted payments wait.", runbook_url: "/d/swarm-runbooks?viewPanel=193663&section=nettingmemberleftout" } }]

  - name: one netting agent has no pod, and another waits for a silent member on a filling volume
    interval: 1m
    input_series:
      - { series: 'operator_netting_agent{swarm="b/q",group="retail"}', values: 1x20 }
      - { series: 'operator_netting_agent{swarm="b/q",group="cards"}', values: 1x20 }
      - { series: 'swarm_netting_following{swarm="b/q",group="cards"}', values: 1x20 }
      - { series: 'swarm_netting_overdue_seconds{swarm="b/q",group="cards"}', values: 0+60x20 }
      - { series: 'swarm_netting_member_silent{swarm="b/q",group="cards",bic="A"}', values: 1x20 }
      - { series: 'swarm_netting_free_bytes{swarm="b/q",group="cards"}', values: 1000x20 }
    alert_rule_test:
      - { alertname: NettingAgentDown, eval_time: 4m }
      - alertname: NettingAgentDown
        eval_time: 6m
        exp_alerts: [{ exp_labels: { swarm: b/q, group: retail, severity: critical }, exp_annotations: { summary: The agent of netting group retail of b/q is down or cannot follow its group, description: No netted payment settles. Other payments and prefunding are safe., runbook_url: "/d/swarm-runbooks?viewPanel=261399&section=nettingagentdown" } }]
      - { alertname: NettingCycleOverdue, eval_time: 9m }
      - alertname: NettingCycleOverdue
        eval_time: 12m
        exp_alerts: [{ exp_labels: { swarm: b/q, group: cards, severity: critical }, exp_annotations: { summary: Accepted payments of netting group cards of b/q do not settle, description: "A member does not sign, or the prover fails or is too slow.", runbook_url: "/d/swarm-runbooks?viewPanel=27508&section=nettingcycleoverdue" } }]
      - alertname: NettingAgentAtRisk
        eval_time: 16m
        exp_alerts: [{ exp_labels: { swarm: b/q, group: cards, severity: warning }, exp_annotations: { summary: Netting group cards of b/q may soon stop settling, description: "A member is silent, or the agent lacks its proving key or disk space.", runbook_url: "/d/swarm-runbooks?viewPanel=891311&section=nettingagentatrisk" } }]
