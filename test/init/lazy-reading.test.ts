/** `trial init` reads the sources of other packages in a repository only when the service's own have not helped. */
import { expect, it } from 'vitest'
import { findCommands } from '../../src/init/command/find-commands.ts'
import { tableSourcesOf } from '../../src/init/command/table-sources.ts'
import { surmiseService } from '../../src/init/learn-service.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { hintsOf } from '../../src/init/records/hints.ts'
import { findServices } from '../../src/init/project/survey.ts'
import { CONSUMER } from './projects.ts'

const OTHER = 'shop/orders.js'

function repository() {
  const { files, text } = projectOf({
    'billing/package.json': '{ "dependencies": { "kafkajs": "2", "pg": "8" } }',
    'billing/index.js': `${CONSUMER}; require('pg'); const order = { note: 'a' }`,
    'billing/main.py':
      "import confluent_kafka as k\nif __name__ == '__main__':\n  k.Consumer({}).subscribe(['orders'])",
    'billing/migrations/1.sql': 'create table bills (id int)',
    [OTHER]: "query('create table orders (id int)'); send({ gift: true })",
  })
  const read = new Set<string>()
  return { read, project: { files, text: (path: string) => (read.add(path), text(path)) } }
}

it('drafts a simulated service without them', () => {
  const { read, project } = repository()
  const { draft } = surmiseService(findServices(project, 'billing')[0]!)
  expect([draft.postgres?.migrations, read.has(OTHER)]).toEqual([['billing/migrations'], false])
})

it('looks there for further tables of a real process', () => {
  const { read, project } = repository()
  const [found] = findCommands({ project, root: import.meta.dirname }, 'billing')
  const { first, others } = tableSourcesOf(found!, [], 'postgres', () => true)
  expect([first?.migrations, read.has(OTHER)]).toEqual([['billing/migrations'], false])
  expect(others()[0]!.migrations).toEqual([expect.stringContaining('orders')])
})

it('looks there for the type of a field that the service does not declare', () => {
  const { read, project } = repository()
  const hints = hintsOf(project, ['billing/index.js'])
  expect([hints('note').type, read.has(OTHER)]).toEqual(['string', false])
  expect(hints('gift').type).toBe('boolean')
})
