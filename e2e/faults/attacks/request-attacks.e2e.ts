/** Attacks with large, slow or unread requests. */
import { defineAttacks } from "./attack-scenarios.ts";

defineAttacks("requests");
