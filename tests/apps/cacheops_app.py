"""django-cacheops: queries are cached, and a write through another node invalidates them."""

import subprocess
import sys
import tempfile
from typing import Any

import django
from django.conf import settings
from django.db import connection
from django.test.utils import CaptureQueriesContext


def group_model(url: str, database: str) -> Any:
    settings.configure(
        INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "cacheops"],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": database}},
        CACHEOPS_REDIS=url,
        CACHEOPS={"auth.group": {"ops": "all", "timeout": 600}},
    )
    django.setup()
    return django.apps.apps.get_model("auth.Group")


def rename(url: str, database: str) -> None:
    group = group_model(url, database).objects.get(name="staff")
    group.name = "admins"
    group.save()


def scenario(first: str, second: str, *_: str) -> None:
    with tempfile.NamedTemporaryFile() as database:
        model = group_model(first, database.name)
        with connection.schema_editor() as schema:
            schema.create_model(model)
        for name in "staff", "guests":
            model.objects.create(name=name)

        def matches_and_queries(name: str) -> tuple[int, int]:
            with CaptureQueriesContext(connection) as queries:
                return len(model.objects.filter(name=name)), len(queries)

        names = "staff", "admins", "guests"
        assert [matches_and_queries(x) for x in names] == [(1, 1), (0, 1), (1, 1)]
        assert [matches_and_queries(x) for x in names] == [(1, 0), (0, 0), (1, 0)]
        subprocess.run([sys.executable, __file__, "rename", second, database.name], check=True)
        assert [matches_and_queries(x) for x in names] == [(0, 1), (1, 1), (1, 0)]


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
