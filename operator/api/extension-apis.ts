/** The table of the extensions' kinds. `extensions/types.ts` has what the operator runs for them. */
import type { ExtensionApi, ExtensionSpec } from "./extension.ts";
import { nettingAgentApi } from "./netting-agent.ts";
import { swarmExportApi } from "./swarm-export.ts";

/** The rules of a row only ever get what its own schema has parsed. */
export const extensionApis = [swarmExportApi, nettingAgentApi] as unknown as readonly ExtensionApi<ExtensionSpec>[];
