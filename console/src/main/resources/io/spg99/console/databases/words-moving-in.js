// The texts about importing a whole database. They are fetched when a page needs them, and added to the others.

import { WORDS } from '../ui/words.js';

const MOVING_IN_WORDS = {
  en: {
    move_in: 'Do you already have a PostgreSQL database?',
    move_in_hint: 'This command copies it into a new database. Replace DSN with its connection string, or with a dump file.',
    move_in_manual: 'Add --check to see first what will not carry over. The manual’s page {page} covers RDS, Neon, Supabase and Docker.',
    import_unfinished: 'The import is not finished',
    import_running: 'The data is being copied from {source}. The command that started the import shows its progress.',
    import_following: 'The database follows the changes at {source}.',
    import_stalled: 'The database has stopped following the changes at {source}.',
    import_failed: 'The import from {source} failed, so the data may be incomplete.',
    import_interrupted: 'The command that imported from {source} no longer reports, so the data may be incomplete.',
    import_closed: 'The database refuses connections until the import is finished.',
    import_cut_over: 'To finish, stop the applications that write to the source, and run this command. To give up, add --abort.',
    import_retry: 'Run the import again, with the source in place of DSN. It replaces this database. To give up, delete the database in Settings.',
    import_started: 'The import started {ago}. See the manual’s page {page}.',
    import_delete_leaves_slot:
      'Deleting it here leaves a replication slot at its source, which can fill the source’s disk with WAL. Run {command} instead, which removes the slot.',
    import_brief_running: 'Wait until the import is finished.',
    import_brief_following: 'Finish with spg99 db cutover.',
    import_brief_stalled: 'No change arrives. The database’s page says what to do.',
    import_brief_failed: 'Run spg99 db import again, or delete the database.',
    import_brief_interrupted: 'Run spg99 db import again, or delete the database.',
  },
  ru: {
    move_in: 'У вас уже есть база PostgreSQL?',
    move_in_hint: 'Эта команда скопирует её в новую базу. Замените DSN её строкой подключения или файлом дампа.',
    move_in_manual: 'Добавьте --check, чтобы сначала узнать, что не перенесётся. Переезд с RDS, Neon, Supabase и Docker описан в руководстве: {page}.',
    import_unfinished: 'Импорт не завершён',
    import_running: 'Данные копируются из {source}. Ход работы показывает команда, которая начала импорт.',
    import_following: 'База получает изменения из {source}.',
    import_stalled: 'База перестала получать изменения из {source}.',
    import_failed: 'Импорт из {source} завершился ошибкой, поэтому данные могут быть неполными.',
    import_interrupted: 'Команда, которая выполняла импорт из {source}, больше не отвечает, поэтому данные могут быть неполными.',
    import_closed: 'До завершения импорта база не принимает соединений.',
    import_cut_over: 'Чтобы завершить импорт, остановите приложения, которые пишут в источник, и выполните эту команду. Для отказа добавьте --abort.',
    import_retry: 'Запустите импорт снова, указав источник вместо DSN. Он заменит эту базу. Чтобы отказаться от импорта, удалите базу в настройках.',
    import_started: 'Импорт начат {ago}. Подробности в руководстве: {page}.',
    import_delete_leaves_slot:
      'Если удалить её здесь, в источнике останется слот репликации, и WAL может заполнить его диск. Вместо этого выполните {command}: эта команда удалит и слот.',
    import_brief_running: 'Дождитесь завершения импорта.',
    import_brief_following: 'Завершите командой spg99 db cutover.',
    import_brief_stalled: 'Изменения не поступают. Что делать, сказано на странице базы.',
    import_brief_failed: 'Повторите spg99 db import или удалите базу.',
    import_brief_interrupted: 'Повторите spg99 db import или удалите базу.',
  },
};

Object.assign(WORDS.en, MOVING_IN_WORDS.en);
Object.assign(WORDS.ru, MOVING_IN_WORDS.ru);
