/**
 * Structures of account numbers (ISO 13616) from the IBAN registry, release 102 of June 2026, plus Brazil's banks with
 * letters in their numbers: `n` digits, `a` capital letters, `c` letters and digits. National check digits inside an
 * account number are left to the bank.
 */
export const STRUCTURES = `
  AD8n12c AE19n AL8n16c AT16n AZ4a20c BA16n BE12n BG4a6n8c BH4a14c BI23n BR8c15n2c BY4c4n16c CH5n12c CR18n CY8n16c CZ20n
  DE18n DJ23n DK14n DO4c20n EE16n EG25n ES20n FI14n FK2a12n FO14n FR10n11c2n GB4a14n GE2a16n GI4a15c GL14n GR7n16c GT24c
  HN4a20n HR17n HU24n IE4a14n IL19n IQ4a15n IS22n IT1a10n12c JO4a4n18c KW4a22c KZ3n13c LB4n20c LC4a24c LI5n12c LT16n
  LU3n13c LV4a13c LY21n MC10n11c2n MD20c ME18n MK3n10c2n MN16n MR23n MT4a5n18c MU4a19n3a NI4a20n NL4a10n NO11n OM3n16c
  PK4a16c PL24n PS4a21c PT21n QA4a21c RO4a16c RS18n RU14n15c SA2n18c SC4a20n3a SD14n SE20n SI15n SK20n SM1a10n12c SO19n
  ST21n SV4a20n TL19n TN20n TR6n16c UA6n19c VA18n VG4a16n XK16n YE4a4n18c`;

const CLASSES: Readonly<Record<string, string>> = { n: "\\d", a: "[A-Z]", c: "[A-Za-z0-9]" };

/** From 02 to 98 (ISO 7064). 00, 01 and 99 leave the same remainders as 97, 98 and 02. */
const CHECK_DIGITS = "(?!0[01]|99)\\d\\d";

const forms = new Map(
  STRUCTURES.trim()
    .split(/\s+/)
    .map((entry) => {
      const parts = entry
        .slice(2)
        .replace(/(\d+)([nac])/g, (_, count: string, kind: string) => `${CLASSES[kind]}{${count}}`);
      return [entry.slice(0, 2), new RegExp(`^..${CHECK_DIGITS}${parts}$`)] as const;
    }),
);

/** True for an IBAN whose country, structure and check digits are right. */
export function isIban(text: string): boolean {
  return forms.get(text.slice(0, 2))?.test(text) === true && remainder(text) === 1;
}

/** Returns an IBAN modulo 97 as ISO 7064 reads it: the first four characters moved last, letters as 10 to 35. */
function remainder(text: string): number {
  let rest = 0;
  for (let at = 4; at < text.length + 4; at++) {
    const code = text.charCodeAt(at < text.length ? at : at - text.length);
    if (code < 58) rest = (rest * 10 + code - 48) % 97;
    else rest = (rest * 100 + ((code & 31) + 9)) % 97;
  }
  return rest;
}
