/** Generates the reference of what all servers share, and of each one's configuration and metrics. */

import { archiverProgram } from "../archive/archiver/config.ts";
import { checkpointProgram } from "../archive/checkpoint/config.ts";
import { exporterProgram } from "../exporter/config.ts";
import { metricTable as exporterMetrics, relayMetricTable } from "../exporter/metrics-table.ts";
import { gatewayProgram } from "../gateway/runtime/config.ts";
import { metricTable as gatewayMetrics } from "../gateway/runtime/metrics.ts";
import type { Program } from "../lib/service/config.ts";
import { deadlineMetric } from "../lib/service/deadlines.ts";
import { exitCodes } from "../lib/service/exit.ts";
import { commonEnvironment, configFields, summaryOf, usageLine } from "../lib/service/help.ts";
import { describeLabels, type MetricDefinition } from "../lib/service/metrics.ts";
import { agentProgram } from "../netting/config.ts";
import { metricTable as agentMetrics } from "../netting/metrics-table.ts";
import { validatorProgram } from "../validator/config.ts";
import { metricsDocument } from "../validator/rpc/monitoring/metrics-table.ts";

const programs: Readonly<Record<string, Program<unknown>>> = {
  Validator: validatorProgram,
  Gateway: gatewayProgram,
  Archiver: archiverProgram,
  Exporter: exporterProgram,
  "Netting agent": agentProgram,
  "Checkpoint job": checkpointProgram,
};

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "";
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`;
  return `\n${line(head)}|${"---|".repeat(head.length)}\n${rows.map(line).join("")}`;
}

function meaningsTable(subject: string, meanings: Readonly<Record<string, string>> = {}): string {
  const rows = Object.entries(meanings).map(([name, meaning]) => [name ? `\`${name}\`` : "(none)", meaning]);
  return table([subject, "meaning"], rows);
}

function exitCodesTable(): string {
  const owners = [{ name: "all", exits: Object.values(exitCodes) }, ...Object.values(programs)];
  const rows = owners.flatMap(({ name, exits = [] }) => exits.map(({ code, meaning }) => [`${code}`, name, meaning]));
  return table(
    ["code", "programs", "meaning"],
    rows.sort(([a], [b]) => Number(a) - Number(b)),
  );
}

function programSection([title, program]: [string, Program<unknown>]): string {
  const fields = configFields(program).map(({ name, type, fallback, help }) => {
    if (help === "") throw new Error(`${program.name}: the field ${name} has no description`);
    const shown = fallback === "required" || fallback === "optional" ? fallback : `\`${fallback}\``;
    return [`\`${name}\``, type, shown, help];
  });
  return [
    `## ${title}\n\`${usageLine(program)}\`\n\n${summaryOf(program)}\n`,
    meaningsTable("command", program.commands),
    table(["field", "type", "default", "meaning"], fields),
    meaningsTable("variable", program.environment),
  ].join("");
}

/** Throws if a field has no description. */
export function configurationPage(): string {
  return `# Configuration of the programs

Each program explains itself with \`--help\`. \`--config\` names a file with one JSON object, in which unknown fields are errors. In a cluster the operator writes these files. The [operator](../reference/operator-permissions.md) and the Fabric chaincode take options instead. A file that becomes invalid while its program runs is logged as \`configuration-refused\`, and changes nothing.

Logs are JSON lines on standard output, with \`level\`, \`time\` and \`event\`. A server logs \`started\` once it listens. SIGTERM or SIGINT makes it finish its work and exit; the same signal again ends it at once.
${meaningsTable("variable", commonEnvironment)}
## Probes
Every server but the chaincode answers these over plain HTTP, without authentication.

| path | answer |
|---|---|
| \`/healthz\` | 200, or 503 for a fault that a restart would mend. |
| \`/readyz\` | 200, or 503 with the reason in the first line. Further lines name faults that leave the rest working. |
| \`/metrics\` | Prometheus metrics, at most one second old. |

## Exit codes
${exitCodesTable()}
${Object.entries(programs).map(programSection).join("\n")}`;
}

function metricsSection(title: string, metrics: Readonly<Record<string, MetricDefinition>>): string {
  const rows = Object.entries(metrics).map(([name, row]) => [`\`${name}\``, row.type, describeLabels(row), row.help]);
  return `\n## ${title}\n${table(["name", "type", "labels", "meaning"], rows)}`;
}

export function metricsPage(): string {
  return [
    metricsDocument(),
    metricsSection("Gateway", gatewayMetrics),
    metricsSection("Exporter", exporterMetrics),
    metricsSection("Relayer", relayMetricTable),
    metricsSection("Netting agent", agentMetrics),
    metricsSection("Deadlines of validators, gateways and exporters", { deadline_timestamp_seconds: deadlineMetric }),
  ].join("");
}
