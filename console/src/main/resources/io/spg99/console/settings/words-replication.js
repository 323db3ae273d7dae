// The texts of the page Replication. They are fetched with it, and added to the others.

import { WORDS } from '../ui/words.js';

const REPLICATION_WORDS = {
  en: {
    replicas_running: 'Running now',
    reader_lag: 'Lag',
    read_dsn: 'Read DSN',
    standby_none: 'No standby runs. One starts while the database is awake.',
    standby_starting: 'The standby is catching up, and cannot take over yet.',
    standby_following: 'The standby is ready to take over.',
    standby_cost: 'A standby costs as much as the writer. While the database is awake, it counts as a second server of size {profile}.',
    slots_none: 'There are no slots yet. Most consumers create their own when they first connect.',
    slot_plugin: 'Plugin',
    slot_consumer: 'Consumer',
    slot_active: 'Connected',
    slot_inactive: 'Not connected',
    slot_retained: 'Retained WAL',
  },
  ru: {
    replicas_running: 'Работают сейчас',
    reader_lag: 'Отставание',
    read_dsn: 'DSN для чтения',
    standby_none: 'Резервный сервер не запущен. Он запускается, пока база работает.',
    standby_starting: 'Резервный сервер догоняет основной и пока не может его заменить.',
    standby_following: 'Резервный сервер готов заменить основной.',
    standby_cost: 'Резервный сервер стоит столько же, сколько основной. Пока база работает, он учитывается как второй сервер размера {profile}.',
    slots_none: 'Слотов пока нет. Обычно потребитель сам создаёт слот при первом подключении.',
    slot_plugin: 'Плагин',
    slot_consumer: 'Потребитель',
    slot_active: 'Подключён',
    slot_inactive: 'Не подключён',
    slot_retained: 'Удерживаемый WAL',
  },
};

Object.assign(WORDS.en, REPLICATION_WORDS.en);
Object.assign(WORDS.ru, REPLICATION_WORDS.ru);
