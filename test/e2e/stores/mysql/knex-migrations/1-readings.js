// A migration of knex.
exports.up = knex => knex.schema.createTable('readings', table => table.integer('id').primary())
