import org.flywaydb.core.Flyway;

class Migrate {
    public static void main(String[] arguments) {
        Flyway.configure()
                .dataSource(System.getenv("JDBC_DATABASE_URL"), null, null)
                .locations("filesystem:" + arguments[0])
                .baselineOnMigrate(true)
                .load()
                .migrate();
    }
}
