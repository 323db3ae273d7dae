package io.spg99.gateway.server;

import io.spg99.testrules.Slow;

@Slow.Sql
@AsAnotherRole
class MigrationAsRoleTest extends MigrationTest {}
