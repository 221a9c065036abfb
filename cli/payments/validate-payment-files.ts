/** `swarm bank check FILE…` */

import { ADVICE } from "../../gateway/iso20022/reason-code-advice.ts";
import { isReasonCode } from "../../gateway/iso20022/reason-codes.ts";
import { checkOffline } from "../../gateway/submission/offline-check.ts";
import { type DryRunResult, dryRunFile, type FileStatus, readCreditTransfer } from "../client/gateway-client.ts";
import type { GatewayAddress } from "../client/gateway-http.ts";
import { findGateway, type GatewayOptions, type OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, green, red, table } from "../output/terminal-formatting.ts";
import type { CheckResult } from "./json-output-schemas.ts";
import { readPayments, senderOf } from "./submit.ts";

export interface CheckOptions {
  readonly as?: string;
  readonly today: boolean;
  readonly offline: boolean;
}

type FileCheckResult = CheckResult["files"][number];

/** Checks each file separately, with a gateway if there is one. */
export async function checkFiles(
  open: OpenAccess,
  files: readonly string[],
  options: CheckOptions & GatewayOptions,
  output: Output,
): Promise<ExitCode> {
  const findBank = () => senderOf(files[0] ?? "-");
  const found = options.offline ? undefined : await findGateway(open, { ...options, findBank });
  if (found?.kind === "failed") {
    output.error(found.reason);
    if (options.gateway !== undefined || options.swarm !== undefined) return found.code;
  }
  const gateway = found?.kind === "found" ? found.gateway : undefined;
  const results: FileCheckResult[] = [];
  let code: ExitCode = exitCodes.ok;
  for (const file of files) {
    const result = await checkFile(gateway, file, options, output);
    if (typeof result === "number") code ||= result;
    else {
      results.push(result);
      if (result.faults.length > 0) code ||= exitCodes.failed;
      if (!output.json) for (const line of formatCheckResult(result)) output.line(line);
    }
  }
  if (results.some(({ by }) => by === "offline")) output.error("Participants, limits and balances were not checked.");
  if (output.json) writeJson(output, { files: results } satisfies CheckResult);
  return code;
}

async function checkFile(
  gateway: GatewayAddress | undefined,
  file: string,
  options: CheckOptions,
  output: Output,
): Promise<FileCheckResult | ExitCode> {
  const content = await readPayments(gateway, file, options, output);
  if (typeof content === "number") return content;
  const read = readCreditTransfer(content);
  const sender = options.as ?? read.institution;
  const transaction = read.kind === "file" ? read.type.paths.transaction : "CdtTrfTxInf";
  // A gateway needs the sender. A file that names none gets only the offline checks, and so does a request, whose
  // answer is the status of other payments.
  const usesGateway = gateway !== undefined && sender !== undefined && !("isRequest" in read);
  const prediction = usesGateway ? await dryRunFile(gateway, sender, content) : await dryRunOffline(content, sender);
  const by = usesGateway ? "gateway" : "offline";
  switch (prediction.kind) {
    case "report":
      return { file, by, ...resultOf(prediction.status, transaction), repeated: prediction.repeated };
    case "declined": {
      const [, code = "NARR", message = prediction.reason] = /^([A-Z0-9]{4}) (.+)$/s.exec(prediction.reason) ?? [];
      const faults = [faultOf({ code, message }, "")];
      return { file, by, messageId: "", status: "RJCT", repeated: false, payments: 0, faults };
    }
    case "busy":
      output.error(`${file}: the swarm is busy: ${prediction.reason}. Try again in ${prediction.retryAfterSeconds} s.`);
      return exitCodes.unreachable;
    default:
      output.error(`${file}: ${prediction.reason}`);
      return prediction.kind === "unreachable" ? exitCodes.unreachable : exitCodes.refused;
  }
}

async function dryRunOffline(content: Uint8Array, sender: string | undefined): Promise<DryRunResult> {
  const answer = await checkOffline(content, sender, Date.now());
  if (answer.kind === "declined") return { kind: "declined", reason: answer.reject.description };
  if (answer.kind !== "reported") throw new Error(`an offline check is never ${answer.kind}`);
  const { original, status, reasons, transactions } = answer.report;
  const payments = transactions.map(({ status: each, reason }) => ({ status: each, reason }));
  const { messageId } = original;
  return {
    kind: "report",
    status: { messageId, status, reasons: [...reasons], payments, heights: [] },
    repeated: false,
  };
}

function resultOf({ messageId = "", status, reasons, payments }: FileStatus, transaction: string) {
  const faults = [
    ...reasons.map((reason) => faultOf(reason, "")),
    ...payments.flatMap(({ reason }, at) => (reason ? [faultOf(reason, `${transaction}[${at + 1}]`)] : [])),
  ];
  return { messageId, status, payments: payments.length, faults };
}

/** A gateway's message begins with the faulty element; the ledger's is about the whole payment. */
function faultOf({ code, message }: { readonly code: string; readonly message: string }, whole: string) {
  const [, element = whole, sentence = message] = /^([A-Z][\w/@[\]]*): (.+)$/s.exec(message) ?? [];
  return { element, code, message: sentence, advice: isReasonCode(code) ? ADVICE[code] : "" };
}

/** Maximum faults per file in text output. */
const maxFaultsShown = 50;

function formatCheckResult({ file, status, repeated, payments, faults }: FileCheckResult): readonly string[] {
  const refused = faults.length;
  const verdict =
    status === "RJCT" ? "would be refused" : refused > 0 ? "would be accepted in part" : "would be accepted";
  const notes = [
    ...(payments > 0 ? [`${payments - refused} of ${payments} payments are fine`] : []),
    ...(repeated ? ["it was sent before, and sending it again changes nothing"] : []),
  ];
  const first = `${bold(file)} ${(refused > 0 ? red : green)(`${status} ${verdict}`)}${notes.map((note) => `; ${note}`).join("")}`;
  if (refused === 0) return [first];
  const columns = ["element", "code", "what is wrong", "what to do"].map((title) => ({ title }));
  const rows = faults.slice(0, maxFaultsShown).map((each) => [each.element, each.code, each.message, each.advice]);
  const more = refused > maxFaultsShown ? [`  and ${refused - maxFaultsShown} more: --output json has them all`] : [];
  return [first, ...table(columns, rows).map((line) => `  ${line}`), ...more];
}
