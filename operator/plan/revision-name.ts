/**
 * A revision says what a pod was made from, and has two parts: `<release>.<settings>`. The release stands for the image,
 * and changes only by a rollout. The settings stand for all else that a process gets at its start, and change by
 * restarts. So a setting never begins a rollout, and never ends one.
 */

const separator = ".";

export const releaseIdOf = (revision: string): string => revision.split(separator, 1)[0]!;

export const settingsIdOf = (revision: string): string => revision.slice(releaseIdOf(revision).length + 1);

export const joinRevision = (release: string, settings: string): string =>
  settings === "" ? release : `${release}${separator}${settings}`;

/** The revision that has this release, and the settings of another revision. */
export const withRelease = (revision: string, release: string): string => joinRevision(release, settingsIdOf(revision));

type Revised = { readonly revision: string } | undefined;

export const runsRelease = (pod: Revised, release: string): boolean =>
  pod !== undefined && releaseIdOf(pod.revision) === release;

export const hasSettings = (pod: Revised, settings: string): boolean =>
  pod !== undefined && settingsIdOf(pod.revision) === settings;
