/** Dashboard for client support: are files accepted, answered and delivered? */
import { type Dashboard, named, orNone, quantile, rate, ratesOrNone, swarmSelectors } from "../panel.ts";
import { mostSubmissionsRefused } from "../shared-queries.ts";
import { verdict } from "../verdict.ts";
import { present, settlement, whileReported } from "./shared.ts";

const { of, buckets } = swarmSelectors;
const gateways = of("gateway_files_total");
/** The condition is also false while a single bank cannot send, but then the swarm is ready. */
const noneReady = `(${of("operator_swarm_condition", { condition: "GatewaysAvailable", status: "False" })} unless on (swarm) ${of("operator_swarm_condition", { condition: "Ready", status: "True" })})`;
/** While all gateways serve, their condition is absent. This one shows that the operator reports at all. */
const isObserved = of("operator_swarm_condition", { condition: "Ready" });
const files = (series: string) => `sum(rate(${series}[${present}]))`;
const outcomeColors = { accepted: "green", busy: "orange", unavailable: "red" };

export const gateway: Dashboard = {
  name: "gateway",
  title: "Gateways",
  description: "Whether files are accepted, answered and delivered.",
  rows: [
    [
      {
        title: "Gateways",
        description:
          "Whether banks can send payments. Refusing most: more than half of the messages found validators busy or unavailable.",
        ...verdict(
          { when: noneReady, text: "None ready", tone: "bad" },
          { when: `${of("gateway_key_usable")} == 0`, text: "{{bic}} cannot sign", tone: "bad" },
          { when: `${of("gateway_netting_writer_ready")} == 0`, text: "{{bic}} has no writer", tone: "bad" },
          {
            when: whileReported(mostSubmissionsRefused(swarmSelectors, present), gateways),
            text: "Refusing most",
            tone: "bad",
          },
          { when: whileReported(isObserved, gateways), text: "Accepting", tone: "good" },
        ),
        runbook: "GatewaysUnavailable",
      },
      settlement,
      {
        title: "Files received",
        description: "Files per second, over two minutes.",
        view: "number",
        unit: "ops",
        queries: [{ expr: whileReported(files(gateways), gateways), legend: "files" }],
      },
      {
        title: "Files rejected",
        description: "Share of files of which no payment was accepted. The panel Refusals says why.",
        view: "number",
        unit: "percentunit",
        queries: [
          {
            expr: whileReported(
              `${files(of("gateway_files_total", { result: "rejected" }))} / ${files(gateways)}`,
              gateways,
            ),
            legend: "rejected",
          },
        ],
      },
      {
        title: "Time to an outcome",
        description: "Time until 99 % of files have the outcome of every payment.",
        view: "number",
        unit: "s",
        queries: [
          {
            expr: whileReported(
              `histogram_quantile(0.99, sum by (le) (rate(${buckets("gateway_settlement_seconds")}[${present}])))`,
              gateways,
            ),
            legend: "p99",
          },
        ],
        limit: { from: 5, tone: "warning" },
        runbook: "SettlementSlow",
      },
    ],
    [
      {
        title: "Files",
        description: "Files by result. repeated: a resend, which got the outcome from the chain.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(gateways, "result")],
        colors: { accepted: "green", partial: "yellow", rejected: "orange", repeated: "blue", declined: "purple" },
      },
      {
        title: "Messages sent to validators",
        description: "busy, unavailable: the client has to resend the file later.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(of("gateway_submissions_total"), "outcome")],
        colors: { ...outcomeColors, refused: "yellow" },
        runbook: "GatewayRejectingPayments",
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
        title: "Waiting files",
        description:
          "Files that wait for their block, at each gateway. When its 20,000 places are taken, banks get 429.",
        view: "lines",
        unit: "count",
        queries: [{ expr: `sum by (pod) (${of("gateway_files_waiting")})`, legend: "{{pod}}" }],
      },
    ],
    [
      {
        title: "Refusals",
        description: "Files and payments that gateways refused or the ledger rejected, by ISO 20022 reason code.",
        view: "lines",
        unit: "ops",
        queries: [orNone(rate(of("gateway_refusals_total"), "code"), "code", gateways)],
      },
      {
        title: "Delivered",
        description:
          "pacs.008 to creditors' banks and pacs.002 to senders. delayed: the content waits for its residency zone. erased: it is no longer kept. Counted as banks read them.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(of("gateway_deliveries_total"), "kind")],
      },
      {
        title: "Validators that report outcomes",
        description: "An outcome counts once validators with more than the faulty power report it.",
        view: "lines",
        unit: "count",
        queries: [{ expr: `sum by (pod) (${of("gateway_validator_streams")})`, legend: "{{pod}}" }],
      },
    ],
    [
      {
        title: "Bundled messages",
        description:
          "Messages by sender and signer. delegate: single payments in bundles. institution: files of several payments, and single payments that no delegate could sign, which cost several times as much.",
        view: "lines",
        unit: "ops",
        queries: [{ expr: rate(of("gateway_signed_messages_total"), "bic", "signer"), legend: "{{bic}} {{signer}}" }],
      },
      {
        title: "Documents over gRPC",
        description: "By outcome. busy, unavailable: the client has to resend the document later.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(of("gateway_grpc_documents_total"), "outcome")],
        colors: outcomeColors,
      },
      {
        title: "Ended gRPC calls",
        description: "By status code. unavailable is expected while gateways are replaced.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(of("gateway_grpc_calls_total"), "code")],
      },
    ],
    [
      {
        title: "Held instant payments",
        description: "By the bank that decides them, and how they ended. timed-out: no decision came by the deadline.",
        view: "lines",
        unit: "ops",
        queries: [
          orNone(
            named(`max by (bic, result) (${rate(of("gateway_holds_total"), "pod", "bic", "result")})`, "bic", "result"),
            "name",
            gateways,
          ),
        ],
      },
      {
        title: "Screening verdicts",
        description: "By the bank that asks. outage: its service gave no valid answer in time.",
        view: "lines",
        unit: "ops",
        queries: [{ expr: rate(of("gateway_screened_payments_total"), "bic", "result"), legend: "{{bic}} {{result}}" }],
        only: { during: "screening", empty: "No gateway reports screening" },
      },
      {
        title: "Payments under review",
        description: "Held for each bank's compliance desk, counted up to 1,000.",
        view: "lines",
        unit: "count",
        queries: [{ expr: `max by (bic) (${of("gateway_payments_under_review")})`, legend: "{{bic}}" }],
        only: { during: "screening", empty: "No gateway reports reviews" },
      },
    ],
  ],
};
