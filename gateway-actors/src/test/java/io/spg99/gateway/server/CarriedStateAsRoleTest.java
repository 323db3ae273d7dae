package io.spg99.gateway.server;

import io.spg99.testing.rules.Slow;

@Slow.Sql
@AsAnotherRole
class CarriedStateAsRoleTest extends CarriedStateTest {}
