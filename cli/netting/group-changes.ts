/** `swarm netting open`, `change`, `close` and `retire`: each prints a change for `swarm governance propose`. */
import { stringify } from "yaml";
import { isVerifyingKey, loadProofVerifier } from "../../protocol/netting/groth16.ts";
import { tryReadFile } from "../client/read-file.ts";
import { readChange } from "../governance/change-document.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";

export interface GroupOptions {
  readonly currency?: string;
  readonly agent?: string;
  readonly agentKey?: string;
  readonly auditorKey?: string;
  readonly member?: readonly string[];
  readonly verifyingKey?: string;
  readonly requireProof?: boolean;
  /** Seconds. */
  readonly notice?: number;
}

function parseMember(text: string) {
  const [bic, paymentLimit, cycleLimit] = text.split(":");
  return paymentLimit === "retired"
    ? { bic, paymentLimit: "0", cycleLimit: "0", retired: true }
    : { bic, paymentLimit, cycleLimit };
}

export async function printGroupChange(
  verb: string,
  group: string,
  options: GroupOptions,
  output: Output,
): Promise<ExitCode> {
  const { currency, agent, agentKey, member, requireProof, notice } = options;
  const files = [options.auditorKey, options.verifyingKey];
  const unreadable = files.find((file) => file !== undefined && !tryReadFile(file));
  if (unreadable) return output.fail(exitCodes.usage, `${unreadable} cannot be read.`);
  const [auditorKey, verifyingKey] = files.map((file) => (file ? tryReadFile(file) : undefined));
  if (verifyingKey && !(await loadProofVerifier().then(() => isVerifyingKey(verifyingKey))))
    return output.fail(exitCodes.usage, `${options.verifyingKey} is not the verifying key of a finished ceremony.`);
  const terms = {
    members: member?.map(parseMember),
    verifyingKey: verifyingKey?.toString("base64"),
    requireProof,
    noticeSeconds: notice,
  };
  const fields = {
    currency,
    agent: (agent ?? agentKey) && { key: agentKey, address: agent },
    auditorKey: auditorKey?.toString().trim(),
    terms: Object.values(terms).some((term) => term !== undefined) ? terms : undefined,
  };
  // The round trip drops the options that were not given.
  const document = JSON.parse(JSON.stringify({ kind: `${verb}-netting-group`, group, ...fields }));
  return printChange(document, output);
}

export function printChange(document: object, output: Output): ExitCode {
  const checked = readChange(document);
  if (checked.kind === "failed") return output.fail(checked.code, checked.reason);
  if (output.json) writeJson(output, document);
  else output.line(stringify(document).trimEnd());
  return exitCodes.ok;
}
