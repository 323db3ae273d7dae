import os
import sys

from django.conf import settings
from django.core.management import execute_from_command_line

# Django leaves the other parameters to libpq, which reads them from the environment.
settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    INSTALLED_APPS=["crm"],
)
execute_from_command_line(sys.argv)
