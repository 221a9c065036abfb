/** `swarm submit FILE` and `swarm bank withdraw FILE` */

import { readFileSync, statSync } from "node:fs";
import { askGateway, GatewayError } from "../client/ask-gateway.ts";
import {
  awaitSettlement,
  type FilePayment,
  type FileStatus,
  type ParsedFile,
  readCreditTransfer,
  submitDocument,
  withTodaysDate,
} from "../client/gateway-client.ts";
import type { GatewayAddress } from "../client/gateway-http.ts";
import { balanceResultSchema } from "../client/gateway-responses.ts";
import { paymentTable } from "../client/payment-table.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../cluster/find-swarm-endpoints.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, red } from "../output/terminal-formatting.ts";
import type { SubmitResult } from "./json-output-schemas.ts";

export interface SubmitOptions {
  readonly as?: string;
  readonly today: boolean;
  readonly wait?: boolean;
  readonly isWithdrawal?: boolean;
  /** Seconds. */
  readonly timeout: number;
}

/** Sends or withdraws the file; with `wait`, waits until each of its payments is settled, rejected, queued or scheduled. */
export const submitPayments = (
  open: OpenAccess,
  file: string,
  options: SubmitOptions & GatewayOptions,
  output: Output,
) =>
  withGateway(open, { ...options, findBank: () => senderOf(file) }, output, (gateway) =>
    sendFile(gateway, file, options, output),
  );

/** Returns a file's instructing agent; undefined for standard input and pipes, which can be read only once. */
export function senderOf(file: string): string | undefined {
  try {
    return file !== "-" && statSync(file).isFile() ? readCreditTransfer(readFileSync(file)).institution : undefined;
  } catch {
    // `readPayments` says what is wrong with it.
    return undefined;
  }
}

/** Reads a file, or standard input. Returns an exit code, after an error message, when that fails. */
export async function readPayments(
  gateway: GatewayAddress | undefined,
  file: string,
  { today, as }: Pick<SubmitOptions, "today" | "as">,
  output: Output,
): Promise<Uint8Array | ExitCode> {
  let content: Uint8Array;
  try {
    content = readFileSync(file === "-" ? 0 : file);
  } catch {
    output.error(`${file} cannot be read.`);
    return exitCodes.usage;
  }
  if (!today) return content;
  const bic = as ?? readCreditTransfer(content).institution;
  if (gateway === undefined || bic === undefined) return withTodaysDate(content);
  try {
    const { accounts } = await askGateway({ gateway, bic }, "GET", "/accounts", balanceResultSchema);
    return withTodaysDate(content, new Map(accounts.map(({ currency, businessDate }) => [currency, businessDate])));
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    // A caller without the role `read` always gets the clock's date. After an outage, a guess could make a resend differ.
    if (error.isRefusal) return withTodaysDate(content);
    output.error(`The business date is not known, so nothing was sent. ${error.message}`);
    return exitCodes.unreachable;
  }
}

async function sendFile(
  gateway: GatewayAddress,
  file: string,
  options: SubmitOptions,
  output: Output,
): Promise<ExitCode> {
  const content = await readPayments(gateway, file, options, output);
  if (typeof content === "number") return content;
  const read = readCreditTransfer(content);
  const institution = options.as ?? read.institution;
  if (institution === undefined)
    return output.fail(exitCodes.usage, `${file} names no instructing agent. Say who sends it with --as BIC.`);
  const started = performance.now();
  const { isWithdrawal = false, timeout } = options;
  const timeoutMs = timeout * 1_000;
  const submission = await submitDocument(gateway, institution, content, { isWithdrawal, timeoutMs });
  const show = (status: FileStatus, settledMs: number | undefined) => printStatus(read, status, settledMs, output);
  if (isWithdrawal && "status" in submission) {
    show(submission.status, undefined);
    const warning = whyNotWithdrawn(submission.status);
    return warning === undefined ? exitCodes.ok : output.fail(exitCodes.failed, warning);
  }
  const again = isWithdrawal
    ? "Withdraw it again."
    : "Submit it again, or run `swarm bank withdraw` if you have the role `pay`.";
  const advice = `The file may still settle. ${again}`;
  switch (submission.kind) {
    case "busy":
      return output.fail(exitCodes.timeout, `No outcome within ${timeout} s: ${submission.reason}. ${advice}`);
    case "unreachable":
      return output.fail(exitCodes.unreachable, `${submission.reason} ${advice}`);
    case "not-found":
      return output.fail(exitCodes.notFound, submission.reason);
    case "forgotten":
      return output.fail(exitCodes.inconclusive, submission.reason);
    case "failed":
      return output.fail(exitCodes.refused, submission.reason);
    case "rejected":
      show(submission.status, undefined);
      return exitCodes.failed;
    case "answered":
      printStatus(undefined, submission.status, undefined, output);
      return exitCodes.ok;
    case "accepted": {
      for (const { uetr, paymentId, note } of submission.status.payments)
        if (note) output.error(`${uetr ?? paymentId}: ${note}`);
      const leftMs = options.wait ? started + timeoutMs - performance.now() : 0;
      const { kind, status } = await awaitSettlement(gateway, institution, submission, leftMs);
      show(status, kind === "final" && !submission.repeated ? performance.now() - started : undefined);
      if (submission.repeated && !output.json)
        output.line("This file was sent before, and sending it again changed nothing.");
      if (kind === "final") return succeeded.includes(status.status) ? exitCodes.ok : exitCodes.failed;
      const open = status.payments.filter((one) => one.status === "PDNG" || one.status === "ACSP");
      if (open.length > 0 && open.every(isUnderReview)) {
        if (options.wait) return output.fail(exitCodes.timeout, waitsForPerson);
        if (!output.json) output.line(waitsForPerson);
      }
      if (!options.wait) return exitCodes.ok;
      const state = kind === "pending" ? "Payments are pending." : `Payments are still open after ${timeout} s.`;
      return output.fail(exitCodes.timeout, `${state} Submit the same file again for their status.`);
    }
  }
}

const succeeded = ["ACSC", "RCVD", "CNCL"];
const isUnderReview = ({ pending }: FileStatus["payments"][number]) => pending?.waitsFor === "review";
const waitsForPerson = "What is pending waits for another person at your bank. There is nothing to resend.";

/** Says why a bank must not refund all of a withdrawn file; undefined if none of its payments has paid or may pay. */
export function whyNotWithdrawn({ status, reasons, payments }: FileStatus): string | undefined {
  const codes = [...reasons, ...payments.map(({ reason }) => reason)].map((reason) => reason?.code);
  const live = payments.filter((one) => one.status !== "RJCT" && one.reason?.code !== "DUPL");
  const executed = live.filter((one) => !isUnderReview(one));
  const warnings = [
    live.some(isUnderReview) &&
      "A payment that waits for review is not withdrawn, and may still be paid. Only a person at your bank can end it: for entries, with `swarm bank approvals reject-file`.",
    executed.length > 0 &&
      `It is too late to withdraw ${executed.length} of ${payments.length} payments. You can still recall what was executed.`,
    codes.includes("DU03") && "A payment with the reason DU03 has settled in another file. Do not refund it.",
    payments.some((one) => one.status === "PDNG" && one.reason?.code === "DUPL") &&
      "A payment with the reason DUPL is pending in another file. Recall that one.",
  ].filter(Boolean);
  if (warnings.length > 0) return warnings.join(" ");
  return status === "RJCT" ? undefined : "It is too late to withdraw the file.";
}

function printStatus(
  read: ParsedFile | undefined,
  status: FileStatus,
  milliseconds: number | undefined,
  output: Output,
): void {
  const file = read?.kind === "file" ? read : undefined;
  const written = file?.payments ?? status.payments.map(() => ({ from: "", to: "", amount: "", currency: "" }));
  const payments = written.map((payment: FilePayment, i) => {
    const { uetr = payment.uetr, paymentId } = status.payments[i] ?? {};
    return { ...payment, uetr, paymentId };
  });
  if (output.json) {
    writeJson(output, {
      messageId: status.messageId ?? "",
      status: status.status,
      reasons: status.reasons,
      payments: payments.map((payment, i) => ({
        ...payment,
        status: status.payments[i]?.status ?? status.status,
        reason: status.payments[i]?.reason ?? null,
        pendingId: status.payments[i]?.pendingId,
        pending: status.payments[i]?.pending ?? null,
      })),
      heights: status.heights,
      milliseconds: milliseconds ?? null,
    } satisfies SubmitResult);
    return;
  }
  const isResolved = status.payments.some(({ resolution = "forwarded" }) => resolution !== "forwarded");
  const answer = isResolved ? "camt.029" : (file?.type.answer ?? "pacs.002");
  output.line(`${answer} ${bold(status.status)} for ${status.messageId ?? "the file"}`);
  for (const { code, message } of status.reasons) output.line(red(`${code} ${message}`));
  if (isResolved)
    for (const [i, { resolution = "rejected", reason }] of status.payments.entries())
      output.line(`${i + 1}. ${resolution}${reason ? `: ${reason.message}` : ""}`);
  else if (status.status === "RCVD") output.line("Delivered; no money moved.");
  else if (payments.length > 0) for (const line of paymentTable(payments, status, milliseconds)) output.line(line);
}
