from django.db import migrations


class Migration(migrations.Migration):
    operations = [
        migrations.RunSQL("INSERT INTO applied DEFAULT VALUES"),
        migrations.RunSQL("CREATE UNIQUE INDEX contact_email ON contact (email)"),
    ]
