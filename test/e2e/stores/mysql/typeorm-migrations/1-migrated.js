// A migration of TypeORM.
exports.Migrated1700000000000 = class Migrated1700000000000 {
  up(queryRunner) {
    return queryRunner.query('create table migrated (id int)')
  }
}
