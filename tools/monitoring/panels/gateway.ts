/** Dashboard for client support: are files accepted, answered and delivered? */
import { type Dashboard, quantile, rate, swarmSelectors } from "../panel.ts";

const { of, buckets } = swarmSelectors;

export const gateway: Dashboard = {
  name: "gateway",
  title: "Gateways",
  description: "Whether files are accepted, answered and delivered.",
  panels: [
    {
      title: "Files",
      description: "Files by result. repeated: an idempotent replay, which got the original response.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_files_total"), "result"), legend: "{{result}}" }],
    },
    {
      title: "Messages sent to validators",
      description: "busy, unavailable: the client has to resend the file later.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_submissions_total"), "outcome"), legend: "{{outcome}}" }],
      runbook: "GatewayRejectingPayments",
    },
    {
      title: "Bundled messages",
      description:
        "Messages by sender and signer. delegate: single payments in bundles. institution: files of several payments, and single payments that no delegate could sign, which cost several times as much.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_signed_messages_total"), "bic", "signer"), legend: "{{bic}} {{signer}}" }],
    },
    {
      title: "File latency",
      description:
        "Time for 99 % of files: until validators have accepted them, and until every payment has its outcome.",
      view: "lines",
      unit: "s",
      queries: [
        { expr: quantile(0.99, buckets("gateway_acceptance_seconds")), legend: "accepted" },
        { expr: quantile(0.99, buckets("gateway_settlement_seconds")), legend: "settled" },
      ],
    },
    {
      title: "Refusals",
      description: "Refused files and payments by ISO 20022 reason code.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_refusals_total"), "code"), legend: "{{code}}" }],
    },
    {
      title: "Validators that report outcomes",
      description: "An outcome counts once validators with more than the faulty power report it.",
      view: "lines",
      unit: "none",
      queries: [{ expr: `sum by (pod) (${of("gateway_validator_streams")})`, legend: "{{pod}}" }],
    },
    {
      title: "Delivered",
      description:
        "pacs.008 to creditors' banks and pacs.002 to senders. delayed: the content waits for its residency zone. erased: it is no longer kept. Counted as banks read them.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_deliveries_total"), "kind"), legend: "{{kind}}" }],
    },
    {
      title: "Held instant payments",
      description: "By the bank that decides them, and how they ended. timed-out: no decision came by the deadline.",
      view: "lines",
      unit: "ops",
      queries: [
        {
          expr: `max by (bic, result) (${rate(of("gateway_holds_total"), "pod", "bic", "result")})`,
          legend: "{{bic}} {{result}}",
        },
      ],
    },
    {
      title: "Screening verdicts",
      description: "By the bank that asks. outage: its service gave no valid answer in time.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_screened_payments_total"), "bic", "result"), legend: "{{bic}} {{result}}" }],
      only: { during: "screening", empty: "no gateway reports screening" },
    },
    {
      title: "Payments under review",
      description: "Held for each bank's compliance desk, counted up to 1,000.",
      view: "lines",
      unit: "none",
      queries: [{ expr: `max by (bic) (${of("gateway_payments_under_review")})`, legend: "{{bic}}" }],
      only: { during: "screening", empty: "no gateway reports reviews" },
    },
    {
      title: "Documents over gRPC",
      description: "By outcome. busy, unavailable: the client has to resend the document later.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_grpc_documents_total"), "outcome"), legend: "{{outcome}}" }],
    },
    {
      title: "Ended gRPC calls",
      description: "By status code. unavailable is expected while gateways are replaced.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("gateway_grpc_calls_total"), "code"), legend: "{{code}}" }],
    },
  ],
};
