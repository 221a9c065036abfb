/** Generates the pages under docs/ that come from this folder's tables and the configuration's schema. */
import { configFields, exitCodes } from "../config.ts";
import { logEventsDocument } from "./log-events.ts";
import { metricsDocument } from "./metrics-table.ts";

/** Returns each page's path from the repository's root, and its text. */
export function generateValidatorDocs(): readonly { readonly path: string; readonly content: string }[] {
  return [
    { path: "docs/reference/metrics.md", content: metricsDocument() },
    { path: "docs/reference/log-events.md", content: logEventsDocument() },
    { path: "docs/reference/configuration.md", content: configurationDocument() },
  ];
}

function configurationDocument(): string {
  const fields = configFields().map(({ name, type, fallback, help }) => {
    const shown = fallback === "required" || fallback === "optional" ? fallback : `\`${fallback}\``;
    return `| \`${name}\` | ${type} | ${shown} | ${help} |`;
  });
  const codes = Object.values(exitCodes).map(({ code, meaning }) => `| ${code} | ${meaning} |`);
  return [
    "<!-- Made by `npm run generate` from validator/config.ts. -->",
    "# Configuration of a validator",
    "",
    "`--config` names a file with one JSON object. Unknown fields are errors. Parameters that all members must agree on are in the chain's state instead: [protocol parameters](../reference/parameters.md).",
    "",
    "| field | type | default | meaning |",
    "|---|---|---|---|",
    ...fields,
    "",
    "## Exit codes",
    "",
    "| code | meaning |",
    "|---|---|",
    ...codes,
    "",
  ].join("\n");
}
