/** Runs the validator with a quota that its audit trail exceeds within one era. No spec can ask for so little. */
import type * as Validator from "../../../validator/main.ts";

const { main }: typeof Validator = await import(`${process.env["AGE_DIRECTORY"]}/programs/validator.mjs`);
main({ config: (config) => ({ ...config, audit: { ...config.audit, bytes: 8 << 20 } }) });
