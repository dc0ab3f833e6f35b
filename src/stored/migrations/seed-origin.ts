/** Up to version 0.7.0, the option `fixes` had the name `mends` in portable seeds and in the files that list seeds. */

interface Origin {
  readonly options: object
}

/** @param origin may be damaged, since origins are checked afterwards */
export function migratedOrigin<O extends Origin>(origin: O): O {
  const { mends, ...options }: { readonly mends?: unknown } = origin?.options ?? {}
  return mends === undefined ? origin : { ...origin, options: { ...options, fixes: mends } }
}

/** For a stored trial or failure. */
export function withMigratedOrigin<T>(stored: T): T {
  const { origin }: { readonly origin?: Origin } = stored ?? {}
  return origin === undefined ? stored : { ...stored, origin: migratedOrigin(origin) }
}
