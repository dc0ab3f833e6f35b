/** What `trial init` is asked for, when the project has a service. */
import type { ConfigPlace } from '../../init/try-draft.ts'

export interface ServiceRequest {
  readonly file: string
  /** Of `--service`. */
  readonly wanted: string | undefined
  readonly isTried: boolean
  readonly allowRealServers?: boolean | undefined
  /** The project has this package, as one for Node should. */
  readonly isInstalled: boolean
  /** The command that runs the config. */
  readonly run: string
  write(text: string, options?: { readonly needsPackage: boolean }): void
}

export interface PlacedRequest extends ServiceRequest {
  readonly place: ConfigPlace
  /** Lists the programs of the project beside this one. */
  tellOthers(main: string): void
}
