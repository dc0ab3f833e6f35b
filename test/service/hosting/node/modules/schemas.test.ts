import { expect, it } from 'vitest'
import { KnownSchemas } from '../../../../../src/service/hosting/node/modules/module-schemas.ts'

const FILE = '/project/node_modules/ajv/dist/core.js'

/** The class of one incarnation, as `ajv` makes it, and what it has done. */
function incarnation(schemas: KnownSchemas) {
  const log: string[] = []
  class Ajv {
    opts = {}
    logger = { warn: (text: string) => void log.push(text) }
    compile({ type }: { readonly type: string }): () => boolean {
      log.push(`compiled ${type}`)
      if (type === 'odd') this.logger.warn('careful')
      return () => true
    }
    _addSchema(): object {
      return {}
    }
    _compileSchemaEnv(): () => boolean {
      log.push('compiled when called')
      return () => true
    }
  }
  schemas.speedUp(FILE, { default: Ajv })
  return { ajv: new Ajv(), log }
}

it('compiles a known schema when it is called, but at once if that logs a warning', () => {
  const schemas = new KnownSchemas()
  const first = incarnation(schemas)
  for (const type of ['plain', 'odd']) first.ajv.compile({ type })
  expect(first.log).toEqual(['compiled plain', 'compiled odd', 'careful'])
  const second = incarnation(schemas)
  const validate = second.ajv.compile({ type: 'plain' })
  second.ajv.compile({ type: 'odd' })
  expect(second.log).toEqual(['compiled odd', 'careful'])
  expect(validate()).toBe(true)
  expect(second.log.at(-1)).toBe('compiled when called')
})
