/** Services on the packages mongodb and mongoose. */
import type { JudgedTrial, UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { FEW, READINGS, type StoreCases } from './cases.ts'

const common = { feeds: READINGS, records: FEW, mongodb: true } as const

/** Each driver has another kind of connection string. */
const DRIVERS = {
  mongodb4: 'mongodb://a:27017,b:27018,c:27019/shop?replicaSet=other&w=majority',
  mongodb: 'mongodb://user:secret@localhost:27017/shop?authSource=admin',
  mongodb7: 'mongodb+srv://user:secret@cluster0.example.net/shop?retryWrites=true',
  mongoose6: 'mongodb://root:secret@db/admin?directConnection=true',
  mongoose9: 'mongodb://127.0.0.1/shop?readPreference=secondaryPreferred',
}

function* findsDocuments(trial: JudgedTrial): Iterable<UserFinding> {
  const found = [trial.mongodb('settings', { name: { $ne: 'migrated' } }), trial.mongodb('things3', { _id: 2 })]
  if (found[0]?.[0]?.['name'] !== 'seeded' || JSON.stringify(found[1]) !== '[{"_id":2,"n":11}]')
    yield { anomaly: 'wrong-documents', title: JSON.stringify(found) }
}

export const MONGODB: StoreCases = {
  folder: 'mongodb',
  cases: [
    {
      name: 'mongodb',
      definition: {
        ...common,
        entry: 'counter.js',
        feeds: READINGS.map(feed => ({
          ...feed,
          seed: id => ({ sensors: { sensor: id, count: 0, isCounted: false } }),
        })),
      },
      mistake: {
        does: 'counts a reading again',
        file: 'counter.js',
        from: ', isCounted: false',
        to: '',
        // The repeat leaves no second document, but a count that is too high.
        anomaly: 'wrong-state',
      },
    },
    {
      name: 'mongoose',
      definition: { ...common, entry: 'ledger.js' },
      mistake: {
        does: 'writes outside its transaction',
        file: 'ledger.js',
        from: 'Entry.create([reading], { session })',
        to: 'Entry.create([reading])',
        anomaly: 'handled-twice',
        // After a write conflict on the total, the driver runs the transaction again.
        isRace: true,
      },
    },
  ],
  features: Object.fromEntries(
    Object.entries(DRIVERS).map(([DRIVER, MONGO_URL]) => [
      `features-of-${DRIVER}`,
      {
        ...common,
        entry: 'features.js',
        instances: 1,
        env: { DRIVER, MONGO_URL },
        mongodb: { migrations: ['migrations', '{ "insert": "settings", "documents": [{ "name": "migrated" }] }'] },
        seed: { settings: { name: 'seeded' } },
        defaultCheck: false,
        check: findsDocuments,
      },
    ]),
  ),
  unconfigured: { entry: 'store.js', anomaly: 'handled-twice' },
}
