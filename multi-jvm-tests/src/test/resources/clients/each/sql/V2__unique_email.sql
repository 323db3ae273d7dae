INSERT INTO applied DEFAULT VALUES;
CREATE UNIQUE INDEX contact_email ON contact (email);
