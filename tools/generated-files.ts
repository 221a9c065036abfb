/** The files that are generated from code. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { cliDocuments } from "../cli/reference-docs.ts";
import { recordJsonSchema } from "../exporter/kafka/record.ts";
import { generateApiFiles } from "../operator/api/generate.ts";
import { operatorMetricsDocument } from "../operator/kube/metric-definitions.ts";
import { defaultParameters, type ParameterRow, parameterTable } from "../protocol/consensus/parameters.ts";
import { logEventsDocument } from "../validator/rpc/monitoring/log-events.ts";
import { generateOperatorFiles } from "./manifests/operator-manifests.ts";
import { generateMonitoringFiles } from "./monitoring/generated-files.ts";
import { configurationPage, metricsPage } from "./program-pages.ts";
import { trustPage } from "./trust/page.ts";

export interface GeneratedFile {
  /** Path from the repository's root. */
  readonly path: string;
  readonly content: string;
}

export function generateFiles(): readonly GeneratedFile[] {
  const operatorMetrics = { path: "docs/reference/operator-metrics.md", content: operatorMetricsDocument() };
  return [
    parametersPage(),
    corePage(),
    trustPage(),
    { path: "docs/reference/metrics.md", content: metricsPage() },
    { path: "docs/reference/log-events.md", content: logEventsDocument() },
    {
      path: "docs/reference/configuration.md",
      content: generatedHeader("the programs' schemas") + configurationPage(),
    },
    ...generateApiFiles(),
    ...cliDocuments(),
    ...generateOperatorFiles(),
    operatorMetrics,
    { path: "docs/reference/kafka-booking.schema.json", content: `${JSON.stringify(recordJsonSchema(), null, 2)}\n` },
    ...generateMonitoringFiles(),
  ];
}

const generatedHeader = (from: string) => `<!-- Made by \`npm run generate\` from ${from}. -->\n`;

function parametersPage(): GeneratedFile {
  const range = ({ range }: ParameterRow) =>
    typeof range[0] === "number" ? `${range[0]} … ${range[1]}` : range.map((word) => `\`${word}\``).join(", ");
  const rows = parameterTable.map(
    (row) =>
      `| \`${row.name}\` | ${defaultParameters[row.name]} | ${range(row)} | ${row.unit} | ${row.scope} | ${row.help} |`,
  );
  const content = `${generatedHeader("protocol/consensus/parameters.ts")}
# Parameters of the protocol

*Local*: one validator may differ from the others, through its configuration. *Rolling*: differs harmlessly while it is being changed, one validator after the other. *Governed*: chain state, changed by a governance transaction, equal on all.

A ValidatorSwarm sets them under \`spec.consensus\`, most of them in its group \`advanced\`. \`kubectl explain vsw.spec.consensus\` shows where each one is.

| name | default | range | unit | scope | meaning |
|---|---|---|---|---|---|
${rows.join("\n")}
`;
  return { path: "docs/reference/parameters.md", content };
}

/** The core's unions as declared in the code, one after the other, with their comments. */
function corePage(): GeneratedFile {
  const source = readFileSync(join(import.meta.dirname, "../protocol/consensus/types.ts"), "utf8");
  const declaration = (name: string) => {
    const start = source.search(new RegExp(`^export (type|interface) ${name}\\b`, "m"));
    if (start < 0) throw new Error(`no declaration of ${name} in types.ts`);
    const rest = source.slice(start);
    const end = rest.search(/\n(?=\n\/\*\*|\nexport |\ndeclare )/);
    return `\`\`\`ts\n${(end < 0 ? rest : rest.slice(0, end)).trimEnd()}\n\`\`\``;
  };
  const sections = [
    ["Inputs", "Everything that can happen to the core.", "Input"],
    ["Effects", "Everything the core can ask for. The driver performs each in order.", "Effect"],
    ["Observations", "For metrics and the log; nothing depends on them.", "Observation"],
    ["Header", "Its bytes are in reference/formats.md.", "Header"],
    ["Body", "", "Body"],
    ["Executed state", "", "ExecutedState"],
    ["Durable record", "What recovery reads.", "DurableRecord"],
  ] as const;
  const content = `${generatedHeader("protocol/consensus/types.ts")}
# The consensus core's inputs and effects

\`step(state, input, time) → { state, effects }\` in \`protocol/consensus/state-machine-step.ts\` is pure. Both unions are closed: the driver handles each effect in one exhaustive switch, the core each input.

${sections.map(([title, text, name]) => `## ${title}\n${text === "" ? "" : `${text}\n\n`}${declaration(name)}`).join("\n\n")}
`;
  return { path: "docs/internals/consensus-core.md", content };
}
