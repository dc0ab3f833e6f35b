/** The protocols of the stores. */
import type { StoreName } from '../stores.ts'
import type { StoreEngine } from './stores/engine.ts'

export const ENGINES: { readonly [Name in StoreName]?: StoreEngine } = {}
