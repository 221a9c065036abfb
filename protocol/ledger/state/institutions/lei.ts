/** Legal Entity Identifiers (ISO 17442). */

import { z } from "zod";

export const leiPattern = /^[A-Z0-9]{18}[0-9]{2}$/;

/** ISO 7064, MOD 97-10: with letters as 10 to 35, the whole number leaves the remainder 1. */
export const hasLeiCheckDigits = (lei: string): boolean =>
  leiPattern.test(lei) && BigInt(lei.replace(/[A-Z]/g, (letter) => `${Number.parseInt(letter, 36)}`)) % 97n === 1n;

export const leiSchema = z.string().refine(hasLeiCheckDigits, "must be an LEI: 20 characters with valid check digits");
