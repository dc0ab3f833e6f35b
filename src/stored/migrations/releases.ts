/** The released commits, whose tokens and files later versions must open. */

/** Oldest first. `build`: the build id that the commit writes into its files. */
export const RELEASES = [
  { commit: '8fd9719', version: '0.1.0', build: '2f36889ad73ffa4f' },
  { commit: '06176e3', version: '0.1.0', build: '6730b32ef4b0ee32' },
  { commit: 'f946f5e9', version: '0.1.0', build: '070b916cb38e02bd' },
  { commit: 'ccbae3c2', version: '0.2.0', build: '786acf410573f2f8' },
  { commit: 'efab4926', version: '0.3.0', build: '1c25a28145b29280' },
  { commit: '80e967c2', version: '0.4.0', build: '5c6678723d86a476' },
  { commit: 'c31f6158', version: '0.5.0', build: '22d8c9e47e8b0e3e' },
  { commit: '701697b0', version: '0.6.0', build: '98c2f8dd15bae49d' },
  { commit: '1fadaabb', version: '0.7.0', build: 'f442465fcda7c199' },
  { commit: '1bec3ac63', version: '0.8.0', build: 'e01030223b5f7a9e' },
  { commit: '0e0e61156', version: '0.9.0', build: 'f14e762ee40dd75a' },
] as const

export type Release = (typeof RELEASES)[number]['commit']

export const releaseOfBuild = (build: string): Release | undefined =>
  RELEASES.find(release => release.build === build)?.commit

export const versionOf = (release: Release | undefined): string | undefined =>
  RELEASES.find(({ commit }) => commit === release)?.version

const firstBits = (build: string): number => Number.parseInt(build.slice(0, 4), 16)

/** For tokens from format t5 on, which the first release did not write. */
export const releaseOfBuildBits = (bits: number): Release | undefined =>
  RELEASES.slice(1).find(({ build }) => firstBits(build) === bits)?.commit

/**
 * The 16 bits by which a token names its build. A build never takes the bits of a release: it would take the tokens of
 * that release for its own, and report their other digests as nondeterminism.
 */
export function buildBitsOf(build: string): number {
  let bits = firstBits(build)
  if (releaseOfBuild(build) === undefined) while (releaseOfBuildBits(bits) !== undefined) bits = (bits + 1) % 2 ** 16
  return bits
}
