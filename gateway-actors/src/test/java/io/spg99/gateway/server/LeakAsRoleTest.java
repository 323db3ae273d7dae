package io.spg99.gateway.server;

import io.spg99.testrules.Slow;

@Slow.Sql
@AsAnotherRole
class LeakAsRoleTest extends LeakTest {

    LeakAsRoleTest(GatewayPostgres postgres) throws Exception {
        super(postgres);
    }
}
