#pragma once

#include <gtest/gtest.h>

#include <string>

#include "io/database/connection/databases_for_test.h"
#include "io/database/schema/schema.h"

namespace muster::io {

// Gives each test its own database with the current schema. On PostgreSQL it is a copy of a
// template, because the migrations cost more than most tests.
class MigratedDatabaseTest : public DatabaseTest {
 protected:
  void SetUp() override {
    DatabaseTest::SetUp();
    if (is_postgres()) return;
    ASSERT_TRUE(bring_up_to_date(*open_connection(address())));
  }

  [[nodiscard]] DatabaseAddress new_postgres_database() const override {
    static const std::string name = create_template();
    return PostgresForTest::get().new_database("STRATEGY FILE_COPY TEMPLATE " + name);
  }

 private:
  // Returns its name.
  static std::string create_template() {
    const PostgresForTest& postgres = PostgresForTest::get();
    const auto maintenance = open_connection(postgres.database("postgres"));
    maintenance->session() << "CREATE DATABASE migrated";
    EXPECT_TRUE(bring_up_to_date(*open_connection(postgres.database("migrated"))));
    // A database cannot be copied until its last session has ended.
    maintenance->session() << "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                              "WHERE datname = 'migrated'";
    return "migrated";
  }
};

}  // namespace muster::io
