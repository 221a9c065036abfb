/** Rules on who must have a second key (docs/operations/post-quantum.md#second-keys). */
import { hasSecondKey } from "../../codec/signature.ts";
import { type Sections, sectionSigners } from "./extension-sections.ts";

interface Institution {
  readonly bic: string;
  readonly key: string;
  readonly retired?: readonly { readonly key: string; readonly until: number }[] | undefined;
  readonly suspended?: boolean;
  readonly delegate?: { readonly key: string } | undefined;
}

interface KeyHolders extends Sections {
  readonly institutions: readonly Institution[];
  readonly governance: {
    readonly keys: readonly string[];
    readonly sites?: readonly { name: string; owner?: string | undefined; operator?: string | undefined }[] | undefined;
    readonly secondKeysRequired?: true | undefined;
  };
}

/** Returns whether forging Ed25519 alone could pay for an institution that has a second key. */
export const hasWeakerDelegate = ({ key, delegate }: Institution): boolean =>
  delegate !== undefined && hasSecondKey(key) && !hasSecondKey(delegate.key);

/** Returns why no chain may have these keys; "" if one may. With a block time (ms), overlapping keys count too. */
export function checkSecondKeys(holders: KeyHolders, time = Number.POSITIVE_INFINITY): string {
  const { institutions, governance } = holders;
  const exposed = institutions.find(hasWeakerDelegate);
  if (exposed) return `${exposed.bic} has a second key, so its delegate needs one`;
  if (!governance.secondKeysRequired) return "";
  const lacking = [
    ...institutions
      .filter(({ suspended }) => !suspended)
      .flatMap(({ bic, key, retired = [] }) => [
        { holder: bic, key },
        ...retired
          .filter(({ until }) => time < until)
          .map((old) => ({ holder: `a former key of ${bic} that is still valid`, key: old.key })),
      ]),
    ...sectionSigners(holders),
    ...governance.keys.map((key) => ({ holder: `governance key ${key.slice(0, 16)}`, key })),
    ...(governance.sites ?? []).flatMap(({ name, owner, operator }) => [
      { holder: `the owner of ${name}`, key: owner },
      { holder: `the operator of ${name}`, key: operator },
    ]),
  ].find(({ key }) => key !== undefined && !hasSecondKey(key));
  return lacking ? `second keys are required, and ${lacking.holder} has none` : "";
}
