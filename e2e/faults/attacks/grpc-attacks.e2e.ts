/** Attacks on the gateway's gRPC server. */
import { defineAttacks } from "./attack-scenarios.ts";

defineAttacks("gRPC");
