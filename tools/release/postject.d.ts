/** The package has no types of its own. */
declare module "postject" {
  /** Embeds a resource in an executable. */
  export function inject(
    file: string,
    resource: string,
    data: Uint8Array,
    options: { readonly sentinelFuse: string },
  ): Promise<void>;
}
