# Calls what the tasks db:create, db:schema:dump, db:test:prepare and db:drop of Rails call.
require "active_record"

tasks = ActiveRecord::Tasks::DatabaseTasks
address = "postgres://#{ENV["PGUSER"]}:#{ENV["PGPASSWORD"]}@#{ENV["PGHOST"]}:#{ENV["PGPORT"]}/shop_test?sslmode=require"
ActiveRecord::Base.configurations = { "test" => { "url" => address } }
config = ActiveRecord::Base.configurations.find_db_config("test")
tasks.env = "test"
tasks.db_dir = Dir.pwd
tasks.migrations_paths = []
ActiveRecord::Migration.verbose = false

2.times { tasks.create(config) }
ActiveRecord::Base.establish_connection(config)
ActiveRecord::Base.connection.create_table(:item) { |table| table.text :name, index: true }
tasks.dump_schema(config, :ruby)

tasks.purge(config)
abort "the purge has left tables" unless ActiveRecord::Base.connection.tables.empty?
tasks.load_schema(config, :ruby, "schema.rb")
puts "loaded tables: #{(ActiveRecord::Base.connection.tables - %w[schema_migrations ar_internal_metadata]).join(", ")}"

tasks.drop(config)
