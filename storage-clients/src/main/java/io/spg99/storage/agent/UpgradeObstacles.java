package io.spg99.storage.agent;

import io.spg99.base.file.ClassPathText;

/** Finds the objects of a database that keep it from a major upgrade. */
public final class UpgradeObstacles {

    /** Any role can run it in the tenant's database. Each of at most 200 rows names an obstacle and its remedy. */
    public static final String QUERY = ClassPathText.read(UpgradeObstacles.class, "upgrade-obstacles.sql");

    private UpgradeObstacles() {}
}
