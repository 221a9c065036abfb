/** Generates files from the API's types: CRDs and reference pages. */
import { stringify } from "yaml";
import { buildCrd, kinds } from "./crd/definitions.ts";
import { renderReferencePage } from "./crd/reference-docs.ts";
import { extensionApis } from "./extension-apis.ts";

const introductions: Readonly<Record<string, string>> = {
  ValidatorSwarm:
    "The last column says how a change takes effect. *live*: no validator restarts. *restart*: validators restart on their volumes, one at a time. *rollout*: as `rollout.strategy` says. *chain-governed*: by a governance transaction, with the next epoch. *immutable*: not at all; the change is refused.",
  SwarmCheckpoint:
    "The operator creates them as a ValidatorSwarm's `checkpoints` says, and before every promotion. You can create more.",
  ...Object.fromEntries(
    extensionApis.map(({ kind, maxPerSwarm, guide }) => [kind, `A swarm runs at most ${maxPerSwarm}. See ${guide}.`]),
  ),
};

/** The files, each with its path from the repository's root. */
export function generateApiFiles(): readonly { readonly path: string; readonly content: string }[] {
  return kinds.flatMap((kind) => {
    // kubectl reads YAML 1.1, where an unquoted `no` is false.
    const crd = stringify(buildCrd(kind), { lineWidth: 0, aliasDuplicateObjects: false, compat: "yaml-1.1" });
    return [
      { path: `crds/${kind.plural}.yaml`, content: `# Made by \`npm run generate\` from operator/api/.\n${crd}` },
      {
        path: `docs/reference/${kind.kind.toLowerCase()}.md`,
        content: renderReferencePage(kind, introductions[kind.kind] ?? ""),
      },
    ];
  });
}
