// The texts about deleting and undeleting. They are fetched with that code, and added to the others.

import { WORDS } from './words.js';

const DELETING_WORDS = {
  en: {
    delete_database_hint: 'Unless the platform makes deletions final, it stays under Recently deleted for a limited time. To confirm, type {name}.',
    delete_import_hint: 'This permanently deletes the unfinished import. To confirm, type {name}.',
    delete_protected: '{name} is protected. Turn that off in its settings before you delete it.',
    delete_connected: 'Open connections will be closed: {count}.',
    deleting_kept: '{name} is being deleted. It can be undeleted until {until}.',
    deleting_final: '{name} is being deleted for good.',
    deleting_others: 'Recently deleted lists its other databases: {count}.',
    delete_keeps_branches: 'Its branches stay, with all their data: {count}.',
    no_deleted: 'No deleted database is kept',
    no_deleted_hint: 'A deleted database is listed here for as long as it can be undeleted.',
    deleted_at: 'Deleted',
    purge_at: 'Kept until',
    undelete: 'Undelete',
    undelete_question: 'Undelete {name}?',
    undelete_hint: 'It comes back with its data, history and logins. If a name was taken meanwhile, enter another one.',
    undelete_tenant: 'Name of its deleted tenant',
    undeleted: '{name} is back.',
    purge: 'Purge',
    purge_question: 'Purge {name}?',
    purge_hint: 'This permanently removes all its data. To confirm, type {name}.',
    purging: '{name} is being purged.',
  },
  ru: {
    delete_database_hint: 'Если платформа не удаляет данные сразу, база на время останется в списке «Недавно удалённые». Для подтверждения введите {name}.',
    delete_import_hint: 'Незавершённый импорт будет удалён безвозвратно. Для подтверждения введите {name}.',
    delete_protected: 'База {name} защищена. Перед удалением отключите защиту в её настройках.',
    delete_connected: 'Открытые соединения будут закрыты: {count}.',
    deleting_kept: '{name} удаляется. Базу можно вернуть до {until}.',
    deleting_final: '{name} удаляется безвозвратно.',
    deleting_others: 'Остальные базы показаны в списке «Недавно удалённые»: {count}.',
    delete_keeps_branches: 'Её ветки останутся со всеми данными: {count}.',
    no_deleted: 'Удалённых баз нет',
    no_deleted_hint: 'Удалённая база остаётся в этом списке, пока её можно вернуть.',
    deleted_at: 'Удалена',
    purge_at: 'Хранится до',
    undelete: 'Вернуть',
    undelete_question: 'Вернуть {name}?',
    undelete_hint: 'База вернётся с данными, историей и паролями. Если имя уже занято, введите другое.',
    undelete_tenant: 'Имя её удалённого арендатора',
    undeleted: 'База {name} возвращена.',
    purge: 'Стереть',
    purge_question: 'Стереть {name}?',
    purge_hint: 'Все данные будут удалены безвозвратно. Для подтверждения введите {name}.',
    purging: 'База {name} стирается.',
  },
};

Object.assign(WORDS.en, DELETING_WORDS.en);
Object.assign(WORDS.ru, DELETING_WORDS.ru);
