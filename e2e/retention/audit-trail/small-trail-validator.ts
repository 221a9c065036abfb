/** Runs the validator with a quota that its audit trail exceeds within two minutes. No spec can ask for so little. */
import { main } from "../../../validator/main.ts";

main({ config: (config) => ({ ...config, audit: { ...config.audit, bytes: 12 << 20 } }) });
