// A correct service that dead-letters a record when the database fails. The totals then lack that record,
// and the stored offsets skip it.
const { consume, inTransaction, kafka } = require('./consume.js')

const producer = kafka.producer()

const handle = ({ readingId, meter, units }, { partition, message }) =>
  inTransaction(async db => {
    const added = await db.query('INSERT INTO readings VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [
      readingId,
      meter,
      units,
    ])
    if (added.rowCount === 0) return
    await db.query('INSERT INTO meters VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET units = meters.units + $2', [
      meter,
      units,
    ])
    await db.query('INSERT INTO positions VALUES ($1, $2)', [partition, message.offset])
  }).catch(() => producer.send({ topic: 'readings-dlq', messages: [{ key: String(readingId), value: message.value }] }))

consume({ groupId: 'dead-letters', topics: ['readings'], producer }, handle)
