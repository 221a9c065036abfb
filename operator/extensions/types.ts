/** The table of extensions: optional programs that run beside a swarm, and call its validators as readers. */
import type { ExtensionSpec, ExtensionStatus } from "../api/extension.ts";
import { exportType } from "./export-type.ts";
import type { ExtensionType } from "./extension-type.ts";
import { nettingAgentType } from "./netting-agent-type.ts";

type AnyType = ExtensionType<ExtensionSpec, ExtensionStatus>;

/** The functions of a row only ever get what its own schema has parsed. */
export const extensionTypes = [exportType, nettingAgentType] as unknown as readonly AnyType[];
