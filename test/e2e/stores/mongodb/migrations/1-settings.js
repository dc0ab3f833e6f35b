// A migration as migrate-mongo has them.
exports.up = db => db.collection('settings').createIndex({ name: 1 }, { unique: true })
