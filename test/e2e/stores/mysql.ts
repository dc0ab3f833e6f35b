/** Services on the packages mysql2 and mysql, and on the layers above them. */
import type { JudgedTrial, UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { FEW, READINGS, type StoreCases } from './cases.ts'

const common = { feeds: READINGS, records: FEW }

function* findsRows(trial: JudgedTrial): Iterable<UserFinding> {
  const found = JSON.stringify(trial.mysql('select * from settings where name = ?', ['seeded']))
  if (found !== '[{"name":"seeded","size":6}]') yield { anomaly: 'wrong-rows', title: found }
}

const through = (LAYER: string, ...migrations: string[]) => ({
  ...common,
  entry: 'layers.js',
  env: { LAYER },
  mysql: { migrations },
})

export const MYSQL: StoreCases = {
  folder: 'mysql',
  cases: [
    {
      name: 'mysql2',
      definition: { ...common, entry: 'ledger.js', mysql: { migrations: 'schema.sql' } },
      mistake: {
        does: 'writes outside its transaction',
        file: 'ledger.js',
        from: "db.execute('INSERT INTO entries",
        to: "pool.execute('INSERT INTO entries",
        anomaly: 'handled-twice',
      },
    },
  ],
  features: {
    'features-of-mysql': {
      ...common,
      entry: 'features.js',
      instances: 1,
      mysql: { migrations: 'features.sql' },
      seed: { settings: { name: 'seeded' } },
      defaultCheck: false,
      check: findsRows,
    },
    typeorm: through('typeorm', 'typeorm-migrations'),
    sequelize: through('sequelize'),
    knex: through('knex', 'knex-migrations'),
  },
  unconfigured: { entry: 'store.js', anomaly: 'handled-twice' },
}
