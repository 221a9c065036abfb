/** Attacks that hold or break connections. */
import { defineAttacks } from "./attack-scenarios.ts";

defineAttacks("connections");
