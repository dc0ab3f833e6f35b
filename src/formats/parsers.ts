/** Loads a parser when the first file needs it. Every definition imports the readers, but few need them all. */
import { createRequire } from 'node:module'
import type * as Dotenv from 'dotenv'
import type * as PropertiesParser from 'properties-file/parser'
import type * as Yaml from 'yaml'

let dotenv: typeof Dotenv | undefined
let yaml: typeof Yaml | undefined

export const dotenvParser = (): typeof Dotenv => (dotenv ??= createRequire(import.meta.url)('dotenv') as typeof Dotenv)

export const yamlParser = (): typeof Yaml => (yaml ??= createRequire(import.meta.url)('yaml') as typeof Yaml)

export const propertiesParser = (): typeof PropertiesParser =>
  createRequire(import.meta.url)('properties-file/parser') as typeof PropertiesParser
