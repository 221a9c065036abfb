/**
 * Alert rules. `critical` pages the on-call engineer: payments do not settle, the next failure stops them, or a
 * validator is Byzantine. `warning` can wait until the morning. Each alert has a section in
 * docs/operations/runbooks.md.
 */

import {
  missingSeats,
  mostSubmissionsRefused,
  seatsToSpare,
  secondsUntilBacklogFull,
  secondsUntilTrailFull,
  settledPayments,
  settlementLatency,
} from "./shared-queries.ts";
import { createSelectors } from "./typed-promql-selectors.ts";

const series = createSelectors("");
const { of } = series;

export interface RecordingRule {
  readonly record: string;
  readonly expr: string;
}

export interface Alert {
  readonly alert: string;
  readonly severity: "critical" | "warning";
  readonly expr: string;
  /** How long the condition has to hold, minutes. */
  readonly forMinutes: number;
  /** One line. Summary and description may use Prometheus' templates. */
  readonly summary: string;
  readonly description: string;
}

/** Recording rules per swarm, for alerts and for longer retention than the underlying series. */
export const recordingRules: readonly RecordingRule[] = [
  { record: "swarm:payments_settled:rate5m", expr: settledPayments(series, "5m") },
  { record: "swarm:settlement_latency_seconds:p99_5m", expr: settlementLatency(series, 0.99, "5m") },
  // Only the newest height of all seats counts: one that starts again shows 0 for a moment.
  { record: "swarm:settled_height", expr: `max by (swarm) (${of("consensus_height", { state: "settled" })}) > 0` },
  { record: "swarm:settled_height:changes2m", expr: "changes(swarm:settled_height[2m])" },
  { record: "swarm:seats_to_spare", expr: seatsToSpare(series) },
];

const swarm = "{{ $labels.swarm }}";
const condition = (name: string) =>
  `max by (swarm) (${of("operator_swarm_condition", { condition: name, status: "False" })})`;
const webhookLag = `max by (swarm, bic) (${of("gateway_webhook_lag_blocks")})`;
const groupReplicas = (state: "wanted" | "ready") =>
  `max by (swarm, group) (${of("operator_gateway_group_replicas", { state })})`;
const noQuorum = of("operator_swarm_condition", { condition: "QuorumAvailable", status: ["False", "Unknown"] });

const deadline = (stage: "due" | "urgent" | "expiry") =>
  `min by (swarm, kind, party, name) (${of("deadline_timestamp_seconds", { stage })})`;
/** The time of expiry of each deadline that has reached this stage. */
const expiryOnce = (stage: "due" | "urgent") => `${deadline("expiry")} and ${deadline(stage)} < time()`;
const aboutDeadline = {
  summary: `Renew the {{ $labels.kind }} {{ $labels.name }}{{ with $labels.party }} of {{ . }}{{ end }}{{ with $labels.swarm }} at {{ . }}{{ end }}`,
  description:
    "It lasts until {{ $value | humanizeTimestamp }}. The page on upkeep says who renews each kind, and how.",
};
const signedUntil = of("audit_signed_until_timestamp_seconds");
const noAuditor = of("operator_swarm_condition", { condition: "AuditSealed", status: "False" });

export const alerts: readonly Alert[] = [
  {
    alert: "SwarmForked",
    severity: "critical",
    expr: `max by (swarm) (${of("operator_swarm_forked_height")})`,
    forMinutes: 0,
    summary: `The chain of ${swarm} has forked`,
    description:
      "Two different blocks are final at height {{ $value }}. Stop accepting payments; `swarm chain verify` shows both blocks.",
  },
  {
    alert: "SwarmNotSettling",
    severity: "critical",
    // A block settles at least once a minute, even without payments (`idleInterval`), except before the first one,
    // while a swarm waits for its genesis. The operator's metrics count only where no validator reports, because the
    // operator itself may be cut off.
    expr: `swarm:settled_height:changes2m == 0 and on (swarm) swarm:settled_height
or
swarm:seats_to_spare < 0 unless on (swarm) swarm:settled_height:changes2m > 0`,
    forMinutes: 1,
    summary: `${swarm} settles no payments`,
    description: "No accepted payment is lost: payments settle once a quorum of validators votes again.",
  },
  {
    alert: "ResidencyZoneUnavailable",
    severity: "critical",
    // Only the validator that took a payment notices members that vote and do not attest, so one is enough. But it must
    // follow the chain: a validator that is cut off misses every zone.
    expr: `max by (swarm, zone) (${of("residency_zone_unavailable")} and on (swarm, seat) changes(${of("consensus_height", { state: "settled" })}[2m]) > 0) > 0`,
    forMinutes: 3,
    summary: `Residency zone {{ $labels.zone }} of ${swarm} cannot sign`,
    description: "Its banks cannot send payments. All other payments settle.",
  },
  {
    alert: "SwarmOneFailureFromStopping",
    severity: "critical",
    expr: `${missingSeats(series)} > 0 and on (swarm) swarm:seats_to_spare == 0`,
    forMinutes: 15,
    summary: `${swarm} stops settling with the next failure`,
    description: "{{ $labels.seat }} in {{ $labels.region }} does not vote, and the operator has not replaced it.",
  },
  {
    alert: "ValidatorMisbehaves",
    severity: "critical",
    // A release on trial may compute a different state beside the voting validator; it is then rolled back.
    expr: `sum by (swarm) (increase(${of("consensus_equivocations_total")}[10m])) > 0
or
max by (swarm) (${of("consensus_quarantined")} unless on (swarm, seat) ${of("operator_seat_power", { voting: "yes" })}) > 0`,
    forMinutes: 0,
    summary: `A validator of ${swarm} signed contradictory messages, or computed a wrong state`,
    description:
      "Settled payments are safe as long as validators with at most F power do this. A key may have been stolen.",
  },
  {
    alert: "SignatureRefused",
    severity: "critical",
    expr: `sum by (swarm, seat) (increase(${of("signing_refused_total")}[10m])) > 0
or
max by (swarm, seat) (${of("signing_record_outdated")}) > 0`,
    forMinutes: 0,
    summary: `{{ $labels.seat }} of ${swarm} tried to contradict its own signatures, and was stopped`,
    description:
      "No wrong signature left the validator. Its release has a bug, or its volume was restored from an old copy.",
  },
  {
    alert: "GatewayRejectingPayments",
    severity: "critical",
    expr: `${mostSubmissionsRefused(series, "5m")} and on (swarm) swarm:settled_height:changes2m > 0`,
    forMinutes: 5,
    summary: `Gateways of ${swarm} refuse most payments`,
    description: "Clients have to retry later, because queues are full or no validator answers the gateway.",
  },
  {
    alert: "GatewaysUnavailable",
    severity: "critical",
    // Without a quorum gateways refuse everyone; that has an alert of its own, and must not page twice. While blocks
    // settle there is a quorum, even if neither the operator nor the gateways reach a validator.
    // A swarm that is ready serves other banks, and BankSettingsNotPermitted names the one that cannot send.
    expr: `${condition("GatewaysAvailable")} unless on (swarm) ${of("operator_swarm_condition", { condition: "Ready", status: "True" })} unless on (swarm) (${noQuorum} unless on (swarm) swarm:settled_height:changes2m > 0)`,
    forMinutes: 2,
    summary: `No gateway of ${swarm} takes payments`,
    description: "Banks can neither send payments nor learn their outcomes.",
  },
  {
    alert: "GatewayGroupUnavailable",
    severity: "critical",
    // While no group serves, the swarm is not ready, and another alert says why.
    expr: `${groupReplicas("ready")} == 0 and ${groupReplicas("wanted")} > 0 and on (swarm) ${of("operator_swarm_condition", { condition: "Ready", status: "True" })}`,
    forMinutes: 2,
    summary: `No gateway of the group {{ $labels.group }} of ${swarm} takes payments`,
    description: "Its banks can neither send payments nor learn their outcomes. Other groups' banks are served.",
  },
  {
    alert: "InstitutionKeyUnusable",
    severity: "critical",
    expr: `min by (swarm, bic) (${of("gateway_key_usable")}) == 0`,
    forMinutes: 2,
    summary: `{{ $labels.bic }} cannot send payments through ${swarm}`,
    description: "A gateway cannot use the device with this bank's key. Other banks can still send payments.",
  },
  {
    alert: "BankSettingsNotPermitted",
    severity: "critical",
    expr: `max by (swarm, bic, control) (${of("gateway_settings_not_permitted")}) > 0`,
    forMinutes: 2,
    summary: `The control {{ $labels.control }} of {{ $labels.bic }} does not permit a gateway's settings in ${swarm}`,
    description: "That gateway signs nothing for the bank, or does not call its webhook. Other banks are served.",
  },
  {
    alert: "ControlChangeAnnounced",
    // The delay may end within a weekend, and only a person can tell whether the order is a thief's.
    severity: "critical",
    expr: `max by (swarm, bic, control) (${of("operator_control_change_due_timestamp_seconds")})`,
    forMinutes: 1,
    summary: `The control {{ $labels.control }} of {{ $labels.bic }} is going to be weakened in ${swarm}`,
    description: "Check that the change is wanted. It can be cancelled until the time that `swarm status` shows.",
  },
  {
    alert: "WrappingKeyUnavailable",
    severity: "critical",
    // An unread Secret closes evictions too. The reason is no label, so that a change of it does not restart the wait.
    expr: `max by (swarm) (${of("operator_swarm_condition", { condition: "WrappingKeyAvailable", status: ["False", "Unknown"] })})`,
    forMinutes: 5,
    summary: `Validators of ${swarm} may not start again: their wrapping key is missing, wrong or unreachable`,
    description: "Drains and restarts wait. The condition WrappingKeyAvailable says what to restore.",
  },
  {
    alert: "ExpiryImminent",
    severity: "critical",
    expr: expiryOnce("urgent"),
    forMinutes: 15,
    ...aboutDeadline,
  },
  {
    alert: "RenewalDue",
    severity: "warning",
    expr: expiryOnce("due"),
    forMinutes: 15,
    ...aboutDeadline,
  },
  {
    alert: "RevocationListStale",
    severity: "warning",
    expr: `min by (swarm, bic, authority) (${of("gateway_revocation_list_current")}) == 0`,
    forMinutes: 60,
    summary: `Gateways of ${swarm} get no current revocation list of {{ $labels.authority }} at {{ $labels.bic }}`,
    description: "They miss new revocations, and one that starts now may refuse that authority's certificates.",
  },
  {
    alert: "RevocationListMissing",
    severity: "critical",
    // A list that is renewed in time always has a week left.
    expr: `min by (swarm, bic, authority) (${of("gateway_revocation_list_end_timestamp_seconds")}) < time() + 2 * 86400`,
    forMinutes: 2,
    summary: `Certificates of {{ $labels.authority }} at {{ $labels.bic }} get 503 in ${swarm}, now or within two days`,
    description:
      "A gateway has no revocation list of that authority, or its last one is about to end. Other banks are served.",
  },
  {
    alert: "RevocationListMismatch",
    severity: "critical",
    // Only a caller shows this fault, and it never passes by itself. So one refusal pages.
    expr: `sum by (swarm, bic, authority) (increase(${of("gateway_revocation_list_refusals_total", { cause: "distribution-point" })}[15m])) > 0`,
    forMinutes: 1,
    summary: `Certificates of {{ $labels.authority }} at {{ $labels.bic }} get 503 in ${swarm}: its list does not cover them`,
    description: "The revocation list names a distribution point that they do not. Other banks are served.",
  },
  {
    alert: "CallersRefused",
    severity: "warning",
    // Scanners fail their handshakes all day, and quotas are no matter of security.
    expr: `sum by (swarm) (increase(${of("gateway_access_refusals_total", { kind: ["certificate", "permission"] })}[10m])) > 20`,
    forMinutes: 5,
    summary: `Gateways of ${swarm} keep refusing a certificate or a permission`,
    description: "A bank is locked out, or someone tries what they may not. The security log names the callers.",
  },
  {
    alert: "SecurityLogNotFiled",
    severity: "warning",
    expr: `max by (swarm) (${of("gateway_security_log_failing_seconds")}) > 0`,
    forMinutes: 10,
    summary: `The security log of ${swarm} does not reach its store`,
    description: "Gateways keep it in memory for a while, and still write it to their standard output.",
  },
  {
    alert: "VolumeFillingUp",
    severity: "critical",
    // The log prunes settled blocks early once it uses a third of the capacity, so it reaches half only if that fails.
    expr: `min by (swarm, seat) (${of("storage_available_bytes")} < ${of("storage_log_bytes")}
or ${of("storage_available_bytes")} < 1.5 * ${of("storage_reserve_bytes")})`,
    forMinutes: 5,
    summary: `The volume of {{ $labels.seat }} of ${swarm} fills up`,
    description:
      "It has room for {{ $value | humanize1024 }}B more, and then stops voting. The other volumes hold the same blocks.",
  },
  {
    alert: "NettingVolumeFillingUp",
    severity: "critical",
    expr: `min by (swarm, pod) (${of("gateway_volume_free_ratio")}) < 0.1`,
    forMinutes: 5,
    summary: `The volume of {{ $labels.pod }} of ${swarm} fills up`,
    description:
      "{{ $value | humanizePercentage }} of its capacity is free. With a full volume, the netting writer takes no payments.",
  },
  {
    alert: "NettingWriterNotReady",
    severity: "critical",
    expr: `min by (swarm, bic) (${of("gateway_netting_writer_ready")}) == 0`,
    forMinutes: 2,
    summary: `The netting writer of {{ $labels.bic }} at ${swarm} is not ready`,
    description: "The bank's netted and ordinary pacs.008 get 503.",
  },
  {
    alert: "NettedPaymentsWaiting",
    severity: "warning",
    expr: `max by (swarm, bic, group, awaited) (${of("gateway_netting_wait_seconds")}) > 600`,
    forMinutes: 5,
    summary: `Netted payments of {{ $labels.bic }} at ${swarm} wait for a {{ $labels.awaited }}`,
    description: "The agent of {{ $labels.group }} does not settle or serve them.",
  },
  {
    alert: "NettingStoreFillingUp",
    severity: "warning",
    expr: `max by (swarm, bic) (${of("gateway_netting_store_used_ratio")}) > 0.45`,
    forMinutes: 5,
    summary: `The netting store of {{ $labels.bic }} at ${swarm} fills up`,
    description: "Above 60 %, the writer takes no netted payments.",
  },
  {
    alert: "WebhookStalled",
    severity: "warning",
    // An idle chain makes few blocks, so a lag also counts if it is more than those of the last five minutes.
    expr: `${webhookLag} > 300 or (${webhookLag} > 5) > on (swarm) group_left () delta(swarm:settled_height[5m])`,
    forMinutes: 10,
    summary: `The webhook of {{ $labels.bic }} at ${swarm} is behind`,
    description: "The bank learns of settled payments late, unless it reads its feeds.",
  },
  {
    alert: "WebhookStopped",
    severity: "warning",
    expr: `max by (swarm, bic, feed) (${of("gateway_webhook_stopped")}) == 1`,
    forMinutes: 5,
    summary: `The webhook of {{ $labels.bic }} at ${swarm} needs a cursor for "{{ $labels.feed }}"`,
    description: "Nothing of that feed is pushed until the bank says where to continue.",
  },
  {
    alert: "WebhookSenderMissing",
    severity: "warning",
    expr: `max by (swarm, lease) (${of("gateway_webhook_sender")}) == 0`,
    forMinutes: 5,
    summary: `No gateway of ${swarm} sends webhooks`,
    description: "The gateways cannot use their Lease {{ $labels.lease }}.",
  },
  {
    alert: "InstantPaymentsTimingOut",
    severity: "critical",
    expr: `max by (swarm, bic) (increase(${of("gateway_holds_total", { result: "timed-out" })}[5m])) > 2 + 0.05 * max by (swarm, bic) (sum without (result) (increase(${of("gateway_holds_total")}[5m])))`,
    forMinutes: 5,
    summary: `Instant payments to {{ $labels.bic }} at ${swarm} time out`,
    description: "More than 5 % get no decision by their deadline, and are rejected with AB05.",
  },
  {
    alert: "ScreeningUnavailable",
    severity: "critical",
    expr: `sum by (swarm, bic) (increase(${of("gateway_screened_payments_total", { result: "outage" })}[5m])) > 0`,
    forMinutes: 6,
    summary: `The screening service of {{ $labels.bic }} at ${swarm} gives no verdicts`,
    description: "Its payments are refused or held.",
  },
  {
    alert: "HeldPaymentExpiring",
    severity: "warning",
    expr: `min by (swarm, bic) (${of("gateway_review_deadline_timestamp_seconds")}) - time() < 3 * 86400`,
    forMinutes: 15,
    summary: `A payment that waits for the desk of {{ $labels.bic }} at ${swarm} expires within three days`,
    description: "Without a decision it is rejected.",
  },
  {
    alert: "ParticipantScreeningHit",
    severity: "critical",
    expr: `max by (swarm, bic) (${of("gateway_screening_directory_hits")}) > 0`,
    forMinutes: 1,
    summary: `The screening service of {{ $labels.bic }} at ${swarm} does not clear a participant`,
    description: "Nothing is suspended automatically.",
  },
  {
    alert: "ParticipantScreeningOverdue",
    severity: "warning",
    expr: `max by (swarm, bic) (${of("gateway_screening_directory_timestamp_seconds")}) < time() - 6 * 3600 or max by (swarm, bic) (${of("gateway_screening_directory_timestamp_seconds")}) == 0`,
    forMinutes: 15,
    summary: `The service of {{ $labels.bic }} at ${swarm} has not screened the participants`,
    description: "No run has succeeded for six hours, or since the gateways started.",
  },
  {
    alert: "ForkCheckBlind",
    severity: "warning",
    expr: `max by (swarm) (${of("operator_fork_check_compared")}) < 2`,
    forMinutes: 15,
    summary: `A fork of ${swarm} would go unnoticed`,
    description: "The operator can compare the blocks of fewer than two sites or validators.",
  },
  {
    alert: "SiteAbsent",
    severity: "warning",
    // Without a site that votes, other alerts say more.
    expr: `max by (swarm, site) (${of("operator_site_power", { voting: ["no", "unknown"] })}) > 0 and on (swarm) ${of("operator_site_power", { voting: "yes" })}`,
    forMinutes: 30,
    summary: `Site {{ $labels.site }} is absent, as seen from ${swarm}`,
    description: "Maintenance at other sites may wait until it votes again, or is expelled.",
  },
  {
    alert: "ProposalExpiring",
    severity: "warning",
    expr: `min by (swarm) (${of("operator_proposal_expiry_timestamp_seconds")}) - time() < 86400`,
    forMinutes: 15,
    summary: `A proposal on the chain of ${swarm} expires within a day`,
    description: "It lacks approvals. `swarm governance proposals` shows it.",
  },
  {
    alert: "SwarmSeatMissing",
    severity: "warning",
    expr: `${missingSeats(series)} > 0 and on (swarm) swarm:seats_to_spare > 0`,
    forMinutes: 15,
    summary: `{{ $labels.seat }} of ${swarm} does not vote`,
    description:
      "The operator has not replaced it yet. Until then the swarm can lose {{ $value }} less voting power than planned.",
  },
  {
    alert: "ValidatorStorageCorrupt",
    severity: "warning",
    // The pod may be replaced between two scrapes, so the operator reports it too. The window outlasts the repair.
    expr: `max by (swarm, seat) (max_over_time(${of("storage_corrupt")}[30m])) > 0
or
max by (swarm, seat) (max_over_time(${of("operator_seat_corrupt")}[30m])) > 0`,
    forMinutes: 0,
    summary: `{{ $labels.seat }} of ${swarm} found damage on its volume`,
    description: "It served none of the damaged bytes. The operator gives the seat a new identity and a new volume.",
  },
  {
    alert: "BankNearShare",
    severity: "warning",
    expr: `max by (swarm, bic, resource) (${of("ledger_share_used_ratio")}) > 0.8`,
    forMinutes: 1,
    summary: `{{ $labels.bic }} nears its share of {{ $labels.resource }} at ${swarm}`,
    description:
      "It uses {{ $value | humanizePercentage }}. At its share, it is told to send its messages again later.",
  },
  {
    alert: "SwarmNearCapacity",
    severity: "warning",
    expr: `max by (swarm) (sum by (swarm, seat, pod) (increase(${of("ledger_payments_total")}[1d])) / max by (swarm, seat, pod) (${of("capacity_daily_payments")})) > 0.8
or max by (swarm) (${of("storage_remembered_ids")} / ${of("capacity_remembered_ids")}) > 0.8`,
    forMinutes: 30,
    summary: `The load of ${swarm} nears its declared capacity`,
    description: "It uses {{ $value | humanizePercentage }}. Beyond it, all validators need more memory and space.",
  },
  {
    alert: "SwarmUndersized",
    severity: "warning",
    expr: condition("CapacitySufficient"),
    forMinutes: 30,
    summary: `The spec of ${swarm} cannot carry its declared capacity`,
    description: "The condition CapacitySufficient names the fields that are too small.",
  },
  {
    alert: "PendingPayloadsMissing",
    severity: "warning",
    expr: `max by (swarm, seat) (${of("storage_missing_payloads")}) > 0`,
    forMinutes: 30,
    summary: `{{ $labels.seat }} of ${swarm} lacks payloads of pending payments`,
    description: "It may be unable to deliver these payments when they settle.",
  },
  {
    alert: "SettlementSlow",
    severity: "warning",
    expr: "swarm:settlement_latency_seconds:p99_5m > 5",
    forMinutes: 10,
    summary: `Payments of ${swarm} settle slowly`,
    description:
      "One payment in a hundred takes {{ $value | humanizeDuration }} or longer from acceptance to settlement.",
  },
  {
    alert: "DateUnconfirmed",
    severity: "critical",
    expr: `count by (swarm) (${of("consensus_date_problem", { problem: ["unconfirmed", "confirmed"] })} == 1)`,
    forMinutes: 2,
    summary: `Validators of ${swarm} wait for a confirmation of the date`,
    description: "By their clocks the newest block is older than maxTimeGap. Check the clocks before you confirm.",
  },
  {
    alert: "ChainAheadOfClocks",
    severity: "critical",
    expr: `count by (swarm) (${of("consensus_date_problem", { problem: "ahead" })} == 1)`,
    forMinutes: 2,
    summary: `Block time of ${swarm} is ahead of validators' clocks`,
    description: "Their clocks are slow, or the chain has taken a wrong date and payments expire early.",
  },
  {
    alert: "ValidatorClockSkewed",
    severity: "warning",
    // A positive offset includes the delay of blocks, for which the default `maxClockDrift` leaves another 250 ms.
    expr: `max by (swarm, seat) (${of("consensus_clock_offset_seconds")} > 0.5 or ${of("consensus_clock_offset_seconds")} < -0.25)`,
    forMinutes: 10,
    summary: `The clock of {{ $labels.seat }} of ${swarm} disagrees with the times of blocks`,
    description: "Its clock is wrong, or blocks reach it late. Deadlines may be off by more than a second.",
  },
  {
    alert: "SwarmRolloutHalted",
    severity: "warning",
    expr: condition("RolloutHealthy"),
    forMinutes: 15,
    summary: `The rollout of ${swarm} has stopped or was rolled back`,
    description: "All seats still vote. `swarm explain` says why the rollout does not continue.",
  },
  {
    alert: "SwarmCheckpointStale",
    severity: "warning",
    expr: condition("CheckpointFresh"),
    forMinutes: 60,
    summary: `${swarm} has no recent verified checkpoint, or its newest run left work undone`,
    description: "The condition CheckpointFresh says why. What the store lacks would be lost with all volumes.",
  },
  {
    alert: "RecoveryPointTooOld",
    severity: "warning",
    // Without an archive the point is as old as the schedule allows, which SwarmCheckpointStale watches.
    // Without a quorum it is always unknown, and that outage has an alert of its own.
    expr: `max by (swarm) (${of("operator_recovery_point_seconds", { basis: ["Archive", "None"] })}) > 300
or
max by (swarm) (${of("operator_recovery_point_seconds", { basis: "Unknown" })}) unless on (swarm) ${noQuorum}`,
    forMinutes: 10,
    summary: `A restore of ${swarm} would lose more than five minutes`,
    description:
      "It would lose the last {{ $value }} seconds. +Inf: there is nothing to restore, or that is unknown. See status.recoveryPoint.",
  },
  {
    alert: "SealOverdue",
    severity: "warning",
    expr: `max by (swarm) (${of("seal_age_seconds")}) > 300`,
    forMinutes: 5,
    summary: `A validator of ${swarm} has no recent post-quantum seal`,
    description: "It cannot seal proofs of the last {{ $value | humanizeDuration }}. Settlement is not affected.",
  },
  {
    alert: "SealChainBroken",
    severity: "warning",
    expr: `min by (swarm) (${of("seal_gaps")}) > 0`,
    forMinutes: 5,
    summary: `No seal covers a change of the validator set of ${swarm}`,
    description: "New sealed proofs do not verify with a trust anchor from before that change.",
  },
  {
    alert: "ArchiveBehind",
    severity: "warning",
    expr: secondsUntilBacklogFull(series),
    forMinutes: 5,
    summary: `The archive of ${swarm} is more than 15 minutes behind`,
    description:
      "In {{ $value | humanizeDuration }} validators refuse new payments, to keep the blocks that are not archived.",
  },
  {
    alert: "ArchiveLossImminent",
    severity: "critical",
    expr: `${secondsUntilBacklogFull(series)} < 43200`,
    forMinutes: 5,
    summary: `Validators of ${swarm} run out of space for unarchived blocks`,
    description:
      "In {{ $value | humanizeDuration }} validators refuse new payments, to keep the blocks that are not archived.",
  },
  {
    alert: "ArchiveFailing",
    severity: "warning",
    expr: `max by (swarm) (${of("archive_problem")}) == 1`,
    forMinutes: 15,
    summary: `An archiver of ${swarm} reports a failure`,
    description: "It cannot write, cannot erase, or has found a damaged object. The swarm's status.archive says which.",
  },
  {
    alert: "ArchivePayloadsMissing",
    severity: "warning",
    expr: `max by (swarm) (${of("archive_missing_payloads")}) > 0`,
    forMinutes: 15,
    summary: `The archive of ${swarm} lacks the details of {{ $value }} payments`,
    description: "No validator has supplied them. The archiver keeps asking, but their holders will prune them.",
  },
  {
    alert: "ExportNotCurrent",
    severity: "warning",
    // The operator's series also covers an exporter that does not run.
    expr: `max by (swarm, export) (${of("operator_export_state", { state: ["Behind", "Stopped", "Unknown"] })}) == 1`,
    forMinutes: 10,
    summary: `Export {{ $labels.export }} of ${swarm} is stopped, behind or does not answer`,
    description: "Its sink may lack recent bookings. kubectl get swarmexports -o wide says why.",
  },
  {
    alert: "LinkStale",
    severity: "critical",
    // The operator's series also covers a relayer that does not run.
    expr: `max by (swarm) (${of("operator_link_state", { state: ["Stale", "Unknown"] })}) == 1`,
    forMinutes: 3,
    summary: `The link of shard ${swarm} carries no packets`,
    description: "Money between shards waits, and suspensions may not arrive. The condition Linked says why.",
  },
  {
    alert: "ShardTakesNoPayments",
    severity: "critical",
    expr: `quantile by (swarm) (0.5, ${of("ledger_awaits_hub")}) == 1`,
    forMinutes: 3,
    summary: `Swarm ${swarm} takes no payments until it hears from its hub or its shards`,
    description: "Its banks are told to retry. The condition Linked says what it waits for.",
  },
  {
    alert: "ShardUnreachable",
    severity: "critical",
    // Gateways know the links from the ledger, so this also covers a shard that was deleted.
    expr: `min by (swarm, shard) (${of("gateway_shard_usable")}) == 0`,
    forMinutes: 3,
    summary: `A gateway of ${swarm} cannot read shard {{ $labels.shard }}`,
    description: "There its banks cannot pay, and no bank gets a statement or its total balance.",
  },
  {
    alert: "LinkWithholdsMoney",
    severity: "critical",
    expr: `max by (swarm) (${of("operator_link_state", { state: "Withheld" })}) == 1`,
    forMinutes: 3,
    summary: `The link of shard ${swarm} withholds money`,
    description: "One chain has sent more than the other may credit. Banks cannot spend that part.",
  },
  {
    alert: "NettingAgentDown",
    severity: "critical",
    expr: `max by (swarm, group) (${of("operator_netting_agent")}) unless on (swarm, group) ${of("swarm_netting_following")} == 1`,
    forMinutes: 5,
    summary: `The agent of netting group {{ $labels.group }} of ${swarm} is down or cannot follow its group`,
    description: "No netted payment settles. Other payments and prefunding are safe.",
  },
  {
    alert: "NettingCycleOverdue",
    severity: "critical",
    expr: `max by (swarm, group) (${of("swarm_netting_overdue_seconds")}) > 300`,
    forMinutes: 5,
    summary: `Accepted payments of netting group {{ $labels.group }} of ${swarm} do not settle`,
    description: "A member does not sign, or the prover fails or is too slow.",
  },
  {
    alert: "NettingMemberLeftOut",
    severity: "warning",
    // An exclusion ends by itself, and begins again when the next cycle fails.
    expr: `max by (swarm, group, bic) (max_over_time(${of("swarm_netting_member_left_out")}[5m])) == 1`,
    forMinutes: 15,
    summary: `Netting group {{ $labels.group }} of ${swarm} settles without {{ $labels.bic }}`,
    description: "The bank does not sign cycles, or makes them fail. Its netted payments wait.",
  },
  {
    alert: "NettingAgentAtRisk",
    severity: "warning",
    expr: `count by (swarm, group) (${of("swarm_netting_member_silent")} == 1 or ${of("swarm_netting_prover_missing")} == 1 or ${of("swarm_netting_free_bytes")} < 2e9)`,
    forMinutes: 15,
    summary: `Netting group {{ $labels.group }} of ${swarm} may soon stop settling`,
    description: "A member is silent, or the agent lacks its proving key or disk space.",
  },
  {
    alert: "AuditTrailNotArchived",
    severity: "warning",
    expr: `${secondsUntilTrailFull(series)} and on (swarm, seat) ${of("audit_trail_unarchived_bytes")} > 0.5 * ${of("audit_trail_limit_bytes")} unless on (swarm, seat) ${of("audit_trail_archive_seen")} == 0`,
    forMinutes: 15,
    summary: `The audit trail of {{ $labels.seat }} of ${swarm} is not archived`,
    description:
      "In {{ $value | humanizeDuration }} its oldest records will be deleted, although no other copy of them exists.",
  },
  {
    alert: "AuditDayUnsigned",
    severity: "warning",
    // The limit is two days, so that the missing day ended a day ago.
    // An auditor who has never signed counts from two days after the swarm had their key and an archive.
    expr: `time() - (max by (swarm) (${signedUntil}) > 0) > 172800
or
172800 * (max by (swarm) (${of("audit_trail_archive_seen")} offset 2d) == 1) unless on (swarm) max_over_time(${signedUntil}[2d]) > 0 unless on (swarm) max_over_time(${noAuditor}[2d])`,
    forMinutes: 15,
    summary: `No auditor has signed a day's totals of ${swarm}`,
    description: "The oldest unsigned day began {{ $value | humanizeDuration }} ago.",
  },
  {
    alert: "OperatorNotReconciling",
    severity: "warning",
    // Operators of different namespaces each have their own lease. A missing operator has no series, so while another
    // one leads, the only sign is swarms without a status.
    expr: `sum by (lease) (${of("operator_leader")}) != 1
or
absent(${of("operator_leader")})
or
max by (swarm) (${of("validator_info")}) unless on (swarm) ${of("operator_swarm_condition")} and on () ${of("operator_leader")} == 1
or
max(${of("operator_reconcile_longest_running_seconds")}) > 120`,
    forMinutes: 5,
    summary: "No operator repairs, scales or updates swarms",
    description:
      "Payments still settle. Until an operator runs again, failed seats are not replaced, and alerts about missing seats do not work.",
  },
];
