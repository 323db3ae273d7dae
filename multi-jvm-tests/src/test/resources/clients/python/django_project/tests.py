import os

from django.contrib.auth.models import Group
from django.db import connection
from django.test import TestCase, TransactionTestCase


class RolledBack(TestCase):
    def test_runs_in_the_test_database(self):
        with connection.cursor() as cursor:
            cursor.execute("SELECT current_database()")
            self.assertRegex(cursor.fetchone()[0], "^test_" + os.environ["PGDATABASE"] + "_[12]$")

    def test_has_the_migrated_tables(self):
        Group.objects.create(name="buyers")
        self.assertEqual(1, Group.objects.count())


class Committed(TransactionTestCase):
    def test_sees_no_rows_of_other_tests(self):
        Group.objects.create(name="buyers")
        self.assertEqual(1, Group.objects.count())
