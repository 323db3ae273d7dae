package io.spg99.gateway.server;

import io.spg99.testing.rules.Slow;

@Slow.Sql
@AsAnotherRole
class LeakAsRoleTest extends LeakTest {

    LeakAsRoleTest(TestPostgres postgres) throws Exception {
        super(postgres);
    }
}
